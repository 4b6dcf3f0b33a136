public import Base
internal import CDuckDB
public import Columnar

/// Objects of our own beside DuckDB's, in its system catalog. Made once an instance; each replaces one of its name.
extension Connection {
    /// A view in a schema that every instance has: main, pg_catalog, information_schema.
    public func makeSystemView(schema: String, name: String, query: String) throws(LeibrixError) {
        unsafe try check(lbx_system_view(handle, schema, name, query))
    }

    /// A type by a name; `type` is usually an alias.
    public func makeSystemType(_ name: String, _ type: DataType) throws(LeibrixError) {
        let made = LogicalType(type)
        unsafe try check(lbx_system_type(handle, name, made.handle))
    }

    /// The dialect, and the types that datasets' columns may have, for an instance without PostgreSQL's catalog.
    public func installDialectForDatasets() throws(LeibrixError) {
        try installDialect()
        for name in ["citext", "inet", "cidr", "macaddr", "hstore", "tsvector", "tsquery"] {
            try makeSystemType(name, .alias(name, .varchar))
        }
        try makeSystemCast(from: .citext, to: .varchar, implicitCost: 1)
        try makeSystemCast(from: .varchar, to: .citext)
    }

    /// One CREATE MACRO statement.
    public func makeSystemMacro(_ statement: String) throws(LeibrixError) {
        unsafe try check(lbx_system_macro(handle, statement))
    }

    /// Lets values of one type become another as their representations do. Without a cost, only when it is written.
    public func makeSystemCast(from source: DataType, to target: DataType, implicitCost: Int64? = nil) throws(LeibrixError) {
        let from = LogicalType(source)
        let into = LogicalType(target)
        unsafe try check(lbx_system_cast(handle, from.handle, into.handle, implicitCost ?? -1))
    }

    /// Lets a list type with a name of its own pass for any list.
    public func makeSystemListCast(from source: DataType) throws(LeibrixError) {
        let from = LogicalType(source)
        unsafe try check(lbx_system_list_cast(handle, from.handle))
    }

    /// Takes the machine's paths out of what duckdb_settings() and its kind tell. Once an instance, before others use it.
    public func hidePaths() throws(LeibrixError) { unsafe try check(lbx_system_hide_paths(handle)) }

    /// Has `namesAsked` tell of one of DuckDB's own functions. Once an instance, before others use it.
    package func watch(function name: String) throws(LeibrixError) { unsafe try check(lbx_system_watch(handle, name)) }

    /// What the statements that `body` binds ask for, in their texts or through functions, but not behind views.
    package func namesAsked<T: ~Copyable>(into names: inout ReferencedObjects, by body: () throws(LeibrixError) -> T)
        throws(LeibrixError) -> T
    {
        unsafe lbx_connection_note_names(handle)
        defer { takeNames(into: &names) }
        return try body()
    }

    private func takeNames(into names: inout ReferencedObjects) {
        listScans(into: &names.scans)
        unsafe withUnsafeMutablePointer(to: &names) { names in
            unsafe lbx_connection_take_names(handle, names) { receiver, schema, name in
                guard let names = unsafe receiver?.assumingMemoryBound(to: ReferencedObjects.self),
                    let schema = unsafe schema, let name = unsafe name
                else { return }
                unsafe names.pointee.add(String(cString: schema), String(cString: name))
            }
        }
    }

    func check(_ message: UnsafeMutablePointer<CChar>?) throws(LeibrixError) {
        if unsafe message != nil { throw unsafe .taken(message) }
    }
}

/// The relations, watched functions and scanned columns that the binding of a statement has looked up.
package struct ReferencedObjects: Sendable {
    package private(set) var relations: [(schema: String, name: String)] = []
    /// Those that are watched.
    package private(set) var functions: [String] = []

    package fileprivate(set) var scans: Set<ScannedColumn> = []

    package init() {}

    package mutating func formUnion(_ other: ReferencedObjects) {
        relations += other.relations.filter { name in !relations.contains { $0 == name } }
        functions += other.functions.filter { !functions.contains($0) }
        scans.formUnion(other.scans)
    }

    package func covers(_ other: ReferencedObjects) -> Bool {
        guard other.scans.isSubset(of: scans) else { return false }
        return other.functions.allSatisfy(functions.contains)
            && other.relations.allSatisfy { wanted in relations.contains { $0 == wanted } }
    }

    fileprivate mutating func add(_ schema: String, _ name: String) { if schema.isEmpty { functions.append(name) } else { relations.append((schema, name)) } }
}
