package import Base
package import Catalog

/// Views and SQL functions as they read the datasets and mirrors of one moment.
package struct BoundDefinitions: Sendable {
    package let directory: DatasetDirectory
    private let catalog: TableCatalog

    package init(_ directory: DatasetDirectory, _ catalog: TableCatalog) {
        (self.directory, self.catalog) = (directory, catalog)
    }

    package func relation(_ name: DatasetName) -> RelationColumns? {
        guard let id = catalog.lookup(schema: name.schema, name: name.name)?.id else {
            return directory.dataset(schema: name.schema, name: name.name).map { RelationColumns($0) }
        }
        return catalog.table(id).flatMap { $0.mirror == nil ? nil : RelationColumns(mirror: $0) }
    }

    /// Only a dataset whose columns have changed makes a difference to what an earlier release has stored.
    private var changedDatasets: [RelationColumns] {
        directory.all.filter { $0.lineage.firstNames != nil }.map { RelationColumns($0) }
    }

    package func bindings(of view: ViewDefinition) -> ColumnBindings {
        ColumnBindings(ofView: view.sql, among: changedDatasets)
    }

    /// A view's query as its author would have to write it today.
    package func definition(of view: ViewDefinition) -> String {
        bindings(of: view).applied(to: view.definition, of: view.title, .whereNeeded, relation)
    }

    /// Why a view is invalid. One over a mirror was rewritten when it became so.
    package func failure(of view: ViewDefinition) -> String? {
        if let reason = ColumnBindings.failure(writtenIn: view.sql) { return reason }
        if let error = view.displacement(in: catalog) { return error.message }
        let bindings: ColumnBindings = bindings(of: view)
        let dropped: DatasetName? = bindings.relations.first {
            relation($0) == nil && catalog.lookup(schema: $0.schema, name: $0.name) == nil
        }
        if let dropped { return "\(view.title) is invalid: its dataset \(dropped) has gone" }
        return bindings.failure(of: view.title, relation)?.message
    }

    /// A body in PL/pgSQL runs as it is written, and its stars grow as in PostgreSQL, until one of its names would
    /// mean something else. An imported one is left to its source.
    private func bindings(of function: FunctionDefinition) -> ColumnBindings {
        guard function.language != "sql" else { return allBindings(of: function) }
        guard function.mirror == nil else { return ColumnBindings() }
        return allBindings(of: function).whereNamesDiffer(in: function.body, relation)
    }

    private func allBindings(of function: FunctionDefinition) -> ColumnBindings {
        let marked = ColumnBindings(markedIn: function.columnMark) ?? ColumnBindings()
        guard !function.isWhollyBound else { return marked }
        let body: String = ColumnDefinition.folded(function.body)
        let named: [DatasetRecord] = directory.all.filter { body.contains($0.spec.qualifiedName.folded.name) }
        // Its author's search path is not known.
        let upgraded = ColumnBindings(upgrading: function.body, among: named.map { RelationColumns($0) }) { dataset in
            named.count { $0.spec.qualifiedName.folded.name == dataset.folded.name } == 1
                && catalog.schemas.allSatisfy { catalog.lookup(schema: $0.name, name: dataset.name) == nil }
        }
        return marked.merging(upgraded)
    }

    package func failure(of function: FunctionDefinition) -> LeibrixError? {
        bindings(of: function).failure(of: function.title, relation)
    }

    /// Those of all schemas, each as `current` gives it.
    package func functions(named name: String) -> [FunctionDefinition] {
        catalog.functions.filter { $0.name.lowercased() == name.lowercased() }.map(current)
    }

    /// With the macro that reads its own columns. That is not published with the relations, so it always names the
    /// columns in subqueries.
    package func current(_ function: FunctionDefinition) -> FunctionDefinition {
        guard !function.runsStatements else { return function }
        var current: FunctionDefinition = function
        current.macro = bindings(of: function).applied(
            to: function.macro, of: function.title, .always, engineNames: catalog.twins.engineNames, relation)
        return current
    }

    /// The same for a body that the session runs. Throws why it is invalid.
    package func body(of function: FunctionDefinition) throws(LeibrixError) -> String {
        let bindings: ColumnBindings = bindings(of: function)
        if let failure = bindings.failure(of: function.title, relation) { throw failure }
        return bindings.applied(to: function.body, of: function.title, .always, relation)
    }

    /// A function as its author would have to write it today.
    package func shown(_ function: FunctionDefinition) -> FunctionDefinition {
        var shown: FunctionDefinition = function
        shown.body = bindings(of: function).applied(to: function.body, of: function.title, .whereNeeded, relation)
        return shown
    }
}

extension ViewDefinition {
    /// As an error names it.
    package var title: String { "view \"\(name)\"" }

    /// Not nil if a table or view has taken the name of one of its datasets. Grants and policies are found through
    /// `reads`, so none would apply to that relation.
    package func displacement(in catalog: TableCatalog) -> LeibrixError? {
        let taken: DatasetName? = ColumnBindings(markedIn: sql)?.relations.first { dataset in
            catalog.lookup(schema: dataset.schema, name: dataset.name).map { !reads.contains($0.id) } ?? false
        }
        return taken.map {
            LeibrixError(
                .undefinedRelation, "\(title) is invalid: its dataset \($0) has gone",
                hint: "Replace it, or drop it. leibrix.invalid_definitions lists all that are invalid.")
        }
    }
}

extension FunctionDefinition {
    /// Begins a `columnMark` that has only the mirrors which have changed since the function was stored.
    private static let partialMark: String = "partial"

    /// False for one of a release before 0.9, or one that was created before its relations.
    fileprivate var isWhollyBound: Bool { !columnMark.isEmpty && !columnMark.hasPrefix(Self.partialMark) }

    /// Binds such a function to the columns that a mirror has before their first change. nil if there is no need.
    package func bound(toMirror table: TableDefinition, in catalog: TableCatalog) -> FunctionDefinition? {
        guard !isWhollyBound else { return nil }
        let marked = ColumnBindings(markedIn: columnMark) ?? ColumnBindings()
        let new = ColumnBindings(upgrading: body, among: [RelationColumns(mirror: table)]) { mirror in
            let path: [String] = settings["search_path"] ?? catalog.schemas.map(\.name) + [TableCatalog.publicSchema]
            return Set(path.compactMap { catalog.lookup(schema: $0, name: mirror.name)?.id }) == [table.id]
        }
        guard case let all = marked.merging(new), all != marked else { return nil }
        var function: FunctionDefinition = self
        function.columnMark = Self.partialMark + all.mark
        return function
    }

    fileprivate var title: String { "function \"\(name)\"" }
}
