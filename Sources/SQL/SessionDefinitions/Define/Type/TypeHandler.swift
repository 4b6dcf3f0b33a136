// CREATE TYPE, CREATE DOMAIN, and DROP of both. Columns hold the labels or fields themselves; the type's name is made known to the engine, so that
// casts to it work anywhere in an expression. `Names+Namesakes` tells apart those of one name in several schemas.
internal import Base
internal import Catalog
internal import Collations
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

struct TypeHandler: StatementWork {
    let context: StatementContext

    func createEnum(_ name: SQLSyntax.ObjectName, _ labels: [String], _ control: StatementControl) async throws(LeibrixError) -> Defined {
        let (schema, last) = try freeTypeName(name)
        guard !labels.isEmpty else {
            throw LeibrixError(.notSupported, "an enumeration without labels is not supported", hint: "Name at least one.", position: name.position)
        }
        guard Set(labels).count == labels.count else {
            throw LeibrixError(.duplicateObject, "a label of type \"\(last)\" is given twice", hint: "Name each once.", position: name.position, sqlState: "23505")
        }
        for label in labels { try checkLabel(label, name.position) }
        return try await create(TypeDefinition(id: try context.requireTables().makeID(), schema: schema, name: last, labels: labels, owner: context.user.name), control)
    }

    func createComposite(_ name: SQLSyntax.ObjectName, _ fields: [ColumnSyntax], _ parsed: ParsedQuery, _ control: StatementControl) async throws(LeibrixError) -> Defined
    {
        let (schema, last) = try freeTypeName(name)
        _ = try context.names.taken(name, false)
        var type = TypeDefinition(id: try context.requireTables().makeID(), schema: schema, name: last, owner: context.user.name)
        type.fields = try await compositeFields(fields, schema, last, parsed)
        return try await create(type, control)
    }

    func compositeFields(_ fields: [ColumnSyntax], _ schema: String, _ name: String, _ parsed: ParsedQuery) async throws(LeibrixError) -> [TableColumn] {
        var builder = try await CreateTableHandler(context).builder(
            of: TableDefinition(id: TableID(0), schema: schema, name: name, columns: [], owner: context.user.name), fields, parsed)
        for field in fields { try builder.add(field) }
        for field in builder.table.columns where field.modifier?.isImplied != true {
            if case .length = field.modifier ?? .anyLength { continue }
            throw LeibrixError(
                .notSupported,
                "field \"\(field.name)\" of a composite type cannot be padded or rounded to \(field.declaredType)",
                hint: "Declare it without the length or precision, and a char(n) as varchar(n).")
        }
        return builder.table.columns
    }

    func checkLabel(_ label: String, _ position: Int) throws(LeibrixError) {
        guard !label.isEmpty, label.utf8.count <= 63 else {
            throw LeibrixError(.invalidName, "invalid enum label", detail: "Labels must be 1 to 63 bytes long.", hint: "Shorten it.", position: position)
        }
    }

    /// Where a new type goes.
    func freeTypeName(_ name: SQLSyntax.ObjectName) throws(LeibrixError) -> (schema: String, name: String) {
        let (schema, last) = try context.names.newName(name)
        let exists = LeibrixError(.duplicateObject, "type \"\(last)\" already exists", hint: "Choose another name.", position: name.position)
        if context.tableCatalog.type(schema: schema, name: last) != nil { throw exists }
        guard !context.tableCatalog.types.contains(where: { $0.schema == schema && $0.name.lowercased() == last.lowercased() }) else {
            throw LeibrixError(.notSupported, "type \"\(last)\" differs from another one in case alone", hint: "Choose another name.", position: name.position)
        }
        guard try ColumnType(TypeName(name: last.lowercased(), position: name.position)) == nil else { throw exists }
        return (schema, last)
    }

    /// Whether the engine knows another type by its name.
    func isNamesake(_ type: TypeDefinition) -> Bool {
        context.tableCatalog.types.contains { $0.id != type.id && !$0.isNamesake && $0.name.lowercased() == type.name.lowercased() }
    }

    func create(_ new: TypeDefinition, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        var made = new
        made.isNamesake = new.isNamesake || isNamesake(new)
        let type = made
        try await context.defining(control) { (tables) async throws(LeibrixError) in try tables.put(type) }
        for type in [type] + context.tableCatalog.domains(over: type.id) { try await EngineNames(context).announce(type, control) }
        return Defined()
    }

    func createDomain(
        _ name: SQLSyntax.ObjectName, _ column: ColumnSyntax, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> Defined {
        let (schema, last) = try freeTypeName(name)
        var builder = try await CreateTableHandler(context).builder(
            of: TableDefinition(id: TableID(0), schema: schema, name: last, columns: [], owner: context.user.name), [column], parsed)
        // The grammar takes only "C", which is the order of a database without a locale.
        if column.type.collation != nil, context.server.collations.ofTables != CollationName.bytes {
            throw LeibrixError(
                .notSupported, "a domain cannot have another collation than its database",
                hint: "Write COLLATE in the definition of each column of this type.", position: column.type.position)
        }
        try builder.add(column)
        let made = builder.table.columns[0]
        guard made.elementType == nil, builder.sequences.isEmpty else {
            throw LeibrixError(
                .notSupported, "a domain over this type is not supported", hint: "A serial and an array of a domain have none.", position: column.type.position)
        }
        var domain = TypeDefinition.Domain(type: made.type, modifier: made.modifier)
        let below = made.userType.flatMap(context.tableCatalog.type)?.domain
        (domain.base, domain.bottom) = (made.userType, below == nil ? made.userType : below?.bottom)
        (domain.isNotNull, domain.defaultSQL) = (made.isNotNull, made.defaultSQL ?? below?.defaultSQL)
        if let range = column.defaultValue { try await ExpressionChecks(context).checkDefault(range, made, parsed) }
        for constraint in column.constraints {
            if case .check(let range) = constraint.kind { try await ExpressionChecks(context).checkExpression(range, "CAST((", ") AS BOOLEAN)", builder.table, parsed) }
        }
        for (place, check) in builder.table.checks.enumerated() {
            var check = check
            if column.constraints[place].name == nil { check.name = "\(last)_check" + (place == 0 ? "" : String(place)) }
            domain.checks.append(check)
        }
        return try await create(TypeDefinition(id: try context.requireTables().makeID(), schema: schema, name: last, domain: domain, owner: context.user.name), control)
    }

    /// A cast in a view would not look at a domain's constraints, so it is refused.
    func refuseDomainCasts(_ text: SQLText) throws(LeibrixError) {
        let names = Set(context.tableCatalog.types.filter { context.tableCatalog.withInherited($0).checkingMacro != nil }.map(\.name))
        guard !names.isEmpty else { return }
        for (place, token) in text.tokens.enumerated().dropFirst() {
            guard let name = text.name(token), names.contains(name) else { continue }
            let (before, next) = (text.token(at: place - 1), text.tokens[min(place + 1, text.tokens.count - 1)])
            guard before.kind == .cast || text.isWord(before, "as") && next.kind == .rightParen else { continue }
            throw LeibrixError(
                .notSupported, "a view cannot cast to domain \"\(name)\"", detail: "It has constraints.",
                hint: "Cast to the domain's type.", position: text.position(token))
        }
    }

    func dropTypes(_ drop: DropRelations, _ control: StatementControl) async throws(LeibrixError) -> Defined {
        var notices: [LeibrixError] = []
        var types: [TypeDefinition] = []
        for name in drop.names {
            if let type = try context.names.userType(name), (type.domain != nil) == (drop.kind == .domain) || drop.kind == .type {
                try context.privileges.requireOwner(type.owner, "type", type.name)
                types.append(type)
            } else if drop.ifExists {
                notices.append(LeibrixError(.undefinedObject, "\(drop.kind.rawValue.lowercased()) \"\(name.text)\" does not exist, skipping", sqlState: "00000"))
            } else {
                throw LeibrixError(
                    .undefinedObject, "type \"\(name.text)\" does not exist", hint: "SELECT typname FROM pg_type lists what there is.", position: name.position)
            }
        }
        try Dependents(context).of(types).refuse(dropOf: "type " + types.map(\.name).joined(separator: ", "))
        for type in types {
            for domain in context.tableCatalog.domains(over: type.id) where !types.contains(domain) {
                guard drop.cascade else { throw DropHandler.depended("type \(type.name)", "type \(domain.name)") }
                types.append(domain)
            }
        }
        let found = types
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            for type in found {
                let outcome = try tables.drop(type.id)
                if outcome != .done { return outcome }
            }
            return .done
        }
        return Defined(notices: notices)
    }
}
