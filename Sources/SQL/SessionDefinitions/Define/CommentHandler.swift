// COMMENT ON: its owner's words about an object, which pg_description shows.
internal import Base
internal import Catalog
internal import Columnar
internal import ControlStore
internal import Platform
internal import SQLSyntax
internal import SessionCore
internal import StreamHost
internal import TableEngine

struct CommentHandler: StatementWork {
    let context: StatementContext

    func comment(_ comment: CommentOn, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        if comment.kind == .schema { return try await commentSchema(comment, control) }
        if comment.kind == .type || comment.kind == .domain {
            guard var type = try context.names.userType(comment.name) else {
                throw LeibrixError(.undefinedObject, "type \"\(comment.name.text)\" does not exist", hint: "Name a type of yours.", position: comment.name.position)
            }
            try context.privileges.requireOwner(type.owner, "type", type.name)
            type.comment = comment.text
            let changed = type
            try await context.defining(control) { (tables) async throws(LeibrixError) in try tables.put(changed) }
            return Defined()
        }
        let name =
            comment.kind == .column
            ? SQLSyntax.ObjectName(Array(comment.name.parts.dropLast())) : comment.table ?? comment.name
        guard !name.parts.isEmpty else {
            throw LeibrixError(.syntax, "column name must be qualified", hint: "Write table.column.", position: comment.name.position)
        }
        if try context.names.lookup(name) == nil, let object = context.names.streamObject(name), object.kind != .sink {
            return try await self.comment(comment, on: object)
        }
        if [.table, .column].contains(comment.kind), try context.names.lookup(name) == nil,
            try context.names.dataset(name) != nil
        {
            let column = comment.kind == .column ? comment.name.last : nil
            try await DatasetDependents(context).comment(on: name, column: column, text: comment.text)
            return Defined()
        }
        guard let relation = try context.names.lookup(name) else {
            throw try context.names.missing(name, wanted: comment.kind == .column ? "table" : comment.kind.rawValue.lowercased())
        }
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            switch relation {
            case .table(let id), .index(_, let id):
                guard let table = tables.catalog.table(id) else { return .done }
                return try tables.alterTable(try commented(table, relation, comment))
            case .view(let id):
                guard var view = tables.catalog.view(id) else { return .done }
                try context.privileges.requireOwner(view.owner, "view", view.name)
                if let column = try comment.column(among: view.columns.map(\.name), of: view.name) {
                    view.columnComments[column] = comment.text
                } else {
                    view.comment = comment.text
                }
                return try tables.put(view)
            case .sequence(let id):
                guard var sequence = tables.catalog.sequence(id) else { return .done }
                try context.privileges.requireOwner(sequence.owner, "sequence", sequence.name)
                sequence.comment = comment.text
                return try tables.put(sequence)
            }
        }
        return Defined()
    }

    private func commented(_ table: TableDefinition, _ relation: NamedRelation, _ comment: CommentOn) throws(LeibrixError) -> TableDefinition {
        try context.privileges.requireOwner(table.owner, "table", table.name)
        var table = table
        switch comment.kind {
        case .column:
            let column = try comment.column(among: table.columns.map(\.name), of: table.name)
            if let place = column.flatMap(table.position(ofColumn:)) { table.columns[place].comment = comment.text }
        case .constraint:
            let constraints = table.keys.map { ($0.name, $0.id) } + table.checks.map { ($0.name, $0.id) } + table.foreignKeys.map { ($0.name, $0.id) }
            guard let (_, id) = constraints.first(where: { $0.0 == comment.name.last.name }) else {
                throw LeibrixError(
                    .undefinedObject, "constraint \"\(comment.name.last.name)\" for table \"\(table.name)\" does not exist",
                    hint: suggestion(for: comment.name.last.name, among: constraints.map(\.0), what: "constraints") ?? "Name a constraint of the table.",
                    position: comment.name.last.position)
            }
            table.constraintComments[id] = comment.text
        case .index:
            if let place = table.indexes.firstIndex(where: { $0.id == relation.id }) { table.indexes[place].comment = comment.text }
        default: table.comment = comment.text
        }
        return table
    }

    private func commentSchema(_ comment: CommentOn, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        let name = comment.name.last.name
        guard context.tableCatalog.hasSchema(name) else {
            throw LeibrixError(.undefinedSchema, "schema \"\(name)\" does not exist", hint: "SHOW SCHEMAS lists what there is.", position: comment.name.position)
        }
        var schema = try GrantHandler(context).definition(ofSchema: name, context.tableCatalog)
        try context.privileges.requireOwner(schema.owner, "schema", name)
        schema.comment = comment.text
        let changed = schema
        try await context.defining(control) { (tables) async throws(LeibrixError) in try tables.put(changed) }
        return Defined()
    }

    private func comment(_ comment: CommentOn, on object: StreamObject) async throws(LeibrixError) -> Defined {
        let host = try context.requireStreams()
        try context.privileges.requireOwner(object.owner, object.kind.rawValue.lowercased(), object.name)
        try context.privileges.requireNoBlock(forGrantsOn: [object], "COMMENT", comment.name.position)
        let column = try comment.column(among: host.columns(of: object.name)?.map(\.name) ?? [], of: object.name)
        try await host.pool.run { () throws(LeibrixError) in try host.setComment(comment.text, of: object.name, column: column) }
        return Defined()
    }
}

extension CommentOn {
    /// The column that it is about; nil where it is about a relation.
    fileprivate func column(among columns: [String], of relation: String) throws(LeibrixError) -> String? {
        guard kind == .column else { return nil }
        guard columns.contains(name.last.name) else {
            throw LeibrixError(
                .undefinedColumn, "column \"\(name.last.name)\" of relation \"\(relation)\" does not exist",
                hint: suggestion(for: name.last.name, among: columns, what: "columns") ?? "Name a column.", position: name.last.position)
        }
        return name.last.name
    }
}
