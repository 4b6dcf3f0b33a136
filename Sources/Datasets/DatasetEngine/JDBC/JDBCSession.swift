// A connection to a JDBC source, and the names of its tables.
//
// Oracle, Snowflake and H2 store unquoted names in upper case, where PostgreSQL stores lower case. Such names are
// shown in lower case, so that they need no quotes here either.
internal import Base
internal import Catalog

struct JDBCSession: Sendable {
    private static let systemSchemas: Set<String> = ["information_schema", "pg_catalog", "sys", "performance_schema"]

    let bridge: JDBCBridge
    /// The source's name for itself, such as "Oracle".
    let product: String
    private let catalog: CatalogSpec
    private let quote: String
    let defaultSchema: String
    private let storesUpperCase: Bool

    init(_ catalog: CatalogSpec, _ runtime: JDBCRuntime, folder: String) throws(LeibrixError) {
        self.catalog = catalog
        bridge = try JDBCBridge(catalog, runtime, folder: folder)
        let login = ["user", "password"].flatMap { name in catalog[name].map { [name, $0] } ?? [] }
        let answer = try bridge.ask(["connect", runtime.driverDirectory, catalog["uri"] ?? ""] + login)
        product = answer["product"]?.string ?? ""
        quote = answer["quote"]?.string ?? "\""
        defaultSchema = answer["schema"]?.string ?? ""
        storesUpperCase = answer["upper"]?.bool ?? false
    }

    /// A name as the source reads it.
    func quoted(_ name: String) -> String {
        guard let mark = quote.unicodeScalars.first, mark != " " else { return name }
        return quote + name.unicodeScalars.map { $0 == mark ? quote + quote : String($0) }.joined() + quote
    }

    /// `name` as it is shown. It keeps its case if a sibling has the lower-case spelling.
    func shown(_ name: String, among siblings: Set<String> = []) -> String {
        storesUpperCase && name == name.uppercased() && !siblings.contains(name.lowercased()) ? name.lowercased() : name
    }

    /// Tables and views as they are shown. Those of the default schema have no schema, unless one is asked for.
    func tables(in namespace: [String]) throws(LeibrixError) -> [[String]] {
        let all = try list(like: "%")
        let schemas = Set(all.map(\.schema))
        let names = Dictionary(grouping: all, by: \.schema).mapValues { Set($0.map(\.name)) }
        let paths = all.compactMap { table -> [String]? in
            let schema = shown(table.schema, among: schemas)
            let name = shown(table.name, among: names[table.schema] ?? [])
            if namespace.isEmpty { return table.schema == defaultSchema ? [name] : [schema, name] }
            return namespace == [schema] || namespace == [table.schema] ? namespace + [name] : nil
        }
        return paths.sorted { $0.lexicographicallyPrecedes($1) }
    }

    /// The name in the source's SQL of a table that `find` gave.
    func spelled(_ table: (schema: String, name: String)) -> String {
        [table.schema, table.name].filter { !$0.isEmpty }.map(quoted).joined(separator: ".")
    }

    /// Its schema and name as the source stores them. Only what the source lists is read. Throws `undefinedSourceTable`.
    func find(_ path: [String]) throws(LeibrixError) -> (schema: String, name: String) {
        let (schema, name) = (path.count == 1 ? defaultSchema : path.first ?? "", path.last ?? "")
        // A full listing can take long, so the likely spellings are asked for first.
        for pattern in path.count > 2 ? [] : [name, name.uppercased(), "%"] {
            let found = try list(like: pattern).filter {
                $0.name.lowercased() == name.lowercased() && $0.schema.lowercased() == schema.lowercased()
            }
            let exact = found.first { $0 == (schema, name) } ?? found.first { $0.name == name }
            if let table = exact ?? (found.count == 1 ? found.first : nil) { return table }
        }
        throw SourceAdapters.noTable(path, catalog, try tables(in: []))
    }

    private func list(like pattern: String) throws(LeibrixError) -> [(schema: String, name: String)] {
        (try bridge.ask(["tables", pattern])["tables"]?.array ?? []).compactMap { table in
            let (schema, kind) = (table["schema"]?.string ?? "", table["kind"]?.string?.uppercased() ?? "")
            guard let name = table["name"]?.string, kind.hasSuffix("TABLE") || kind.hasSuffix("VIEW"),
                !kind.hasPrefix("SYSTEM"), !kind.contains("TEMPORARY"),
                !Self.systemSchemas.contains(schema.lowercased())
            else { return nil }
            return (schema, name)
        }
    }
}
