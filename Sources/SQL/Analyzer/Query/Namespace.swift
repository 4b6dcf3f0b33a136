// What the names in a statement stand for: relations, types and functions, by the search path.
internal import Base
package import Catalog
internal import Columnar
package import SQLSyntax

package struct Namespace: Sendable {
    /// The columns of a relation that is no table or view: a dataset, a stream, one of the system's.
    package typealias Lookup = @Sendable (_ schema: String, _ name: String) -> [AnalyzedColumn]?

    private let catalog: TableCatalog
    private let searchPath: [String]
    private let others: Lookup
    /// The session's settings, in lower case, that write values otherwise than by default.
    package var changedStyles: [String] = []

    package init(_ catalog: TableCatalog, searchPath: [String], others: @escaping Lookup) {
        self.catalog = catalog
        self.searchPath = searchPath.map(Self.own) + ["pg_catalog"]
        self.others = others
    }

    private static func own(_ schema: String) -> String { schema == "main" ? "public" : schema }

    var rules: TypeRules { TypeRules(catalog.types) }

    // MARK: Relations

    /// Asks once a schema: the relation may be dropped meanwhile.
    package func relation(schema: String?, name: String) -> (schema: String, columns: [AnalyzedColumn])? {
        for schema in schema.map({ [Self.own($0)] }) ?? searchPath {
            if let columns = defined(schema, name) ?? others(schema, name) { return (schema, columns) }
        }
        return nil
    }

    /// Whether the engine has other names for the spellings of this one, since a table has several of them.
    func keepsApart(_ name: String) -> Bool { catalog.twins.engineNames.keys.contains { $0 == name || $0.isTwin(of: name) } }

    package func keyedColumns(schema: String?, name: String) -> TextNotes.KeyedColumns? {
        let table = relation(schema: schema, name: name).flatMap { catalog.lookup(schema: $0.schema, name: name) }.flatMap { catalog.table($0.id) }
        return table.map { ($0.columnNames($0.primaryKey?.columns ?? []), $0.columns.map(\.name)) }
    }

    func isTable(_ relation: UInt32) -> Bool { catalog.table(TableID(rawValue: relation)) != nil }

    /// One that is computed in the reader's session.
    func plainView(_ schema: String, _ name: String) -> ViewDefinition? {
        catalog.lookup(schema: schema, name: name).flatMap { catalog.view($0.id) }.flatMap {
            $0.isMaterialized || $0.partition != nil ? nil : $0
        }
    }

    private func defined(_ schema: String, _ name: String) -> [AnalyzedColumn]? {
        guard let id = catalog.lookup(schema: schema, name: name)?.id else { return nil }
        if let table = catalog.table(id) {
            return table.columns.enumerated().map { AnalyzedColumn($1.name, type(of: $1), of: id.rawValue, at: $0, isDeclared: $1.declared != nil) }
        }
        return catalog.view(id)?.columns.enumerated().map { place, column in
            let declared = column.declared.map { base(SQLType($0.oid, modifier: $0.modifier)) }
            return AnalyzedColumn(column.name, declared ?? SQLType(column.type), of: id.rawValue, at: place, isDeclared: declared != nil)
        }
    }

    // MARK: Types

    func type(of column: TableColumn) -> SQLType? {
        column.declared.map { base(SQLType($0.oid, modifier: $0.modifier)) } ?? SQLType(column.type)
    }

    private func base(_ type: SQLType) -> SQLType {
        catalog.type(TableID(rawValue: type.oid))?.domain.map { SQLType($0.postgres.oid, modifier: $0.postgres.modifier) } ?? type
    }

    func type(_ syntax: TypeSyntax) -> SQLType? {
        guard let name = syntax.names.last else { return nil }
        let schema = syntax.names.dropLast().last
        if schema == nil || schema == "pg_catalog", let known = PostgresType[name] {
            guard syntax.dimensions == 0 || known.arrayOID != 0 else { return nil }
            var type = SQLType(syntax.dimensions == 0 ? known.oid : known.arrayOID)
            if known.category == "S", case .integer(let length)? = syntax.modifiers.first?.kind, (1...AnalysisLimits.lengthMax).contains(length) {
                type.modifier = Int32(length + 4)
            }
            // The engine knows the digits of narrower ones.
            if type.oid == PostgresOID.numeric, case .integer(let precision)? = syntax.modifiers.first?.kind,
                case .integer(let scale)? = syntax.modifiers.dropFirst().first?.kind, (39...1_000).contains(precision),
                (0...precision).contains(scale)
            {
                type.modifier = Int32(precision << 16 | scale) + 4
            }
            return type
        }
        guard let own = (schema.map { [$0] } ?? searchPath).firstNonNil({ catalog.type(schema: $0, name: name) }) else {
            return nil
        }
        return syntax.dimensions == 0 ? base(SQLType(own.id.rawValue)) : SQLType(own.arrayOID)
    }

    // MARK: Functions

    package static func isBuiltIn(function name: String) -> Bool { Signature.isBuiltIn(name) }

    /// Users' by their names, whatever their schemas.
    var functions: [String: [FunctionDefinition]] { Dictionary(grouping: catalog.functions.filter { !$0.isProcedure }, by: \.name) }

    /// nil where a type is not known here.
    func signature(_ function: FunctionDefinition) -> Signature? {
        let given = function.arguments
        let arguments = given.compactMap { type(written: $0.type) }
        guard arguments.count == given.count, !given.contains(where: { $0.mode == .variadic }) else { return nil }
        return Signature(
            arguments: arguments, result: function.columns.isEmpty ? type(written: function.result.type) ?? PostgresOID.unknown : PostgresOID.record,
            defaults: given.count { $0.defaultSQL != nil },
            columns: (function.columns.isEmpty ? function.parameters.filter(\.isResult) : function.columns).map {
                ($0.name ?? "", type(written: $0.type) ?? PostgresOID.unknown)
            },
            names: given.map { $0.name ?? "" })
    }

    func type(written name: String) -> UInt32? {
        guard case .query(let query)? = StatementSyntax("VALUES (NULL::\(name))"), case .cast(_, let syntax)? = query.plainRows?.first?.first?.kind else { return nil }
        return type(syntax)?.oid
    }
}
