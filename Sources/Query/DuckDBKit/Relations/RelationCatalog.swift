public import Base
internal import CDuckDB
public import Columnar
internal import Glibc
package import Platform
internal import Synchronization

/// One name's change in a publication.
public enum RelationChange: Sendable {
    case put(schema: String, name: String, RelationSnapshot)
    /// Nothing happens when there is none.
    case drop(schema: String, name: String)
    /// Rows are made when a statement that names the relation executes, once a scan; one `Value` a column. With a
    /// `version` they are kept, and made again only when it has changed. `fixed` rows stand before them.
    case virtual(
        schema: String, name: String, columns: [RelationColumn], version: (@Sendable () -> UInt64)? = nil, fixed: FixedRows? = nil,
        rows: @Sendable () throws(LeibrixError) -> [[Value]])
    /// Rows that change while statements over them are planned and run.
    case live(schema: String, name: String, columns: [RelationColumn], any LiveRelation)
    /// A query under a name. Names in it are looked up in its own schema first.
    case view(schema: String, name: String, query: String)
}

/// Relations under real names in one DuckDB instance: an attached database whose tables are published snapshots.
///
/// A DuckDB transaction sees the state that was published when it first used the catalog, whole, to its end. Prepared
/// statements over the catalog are planned again after a publication. Schema `public` is there from the start, and
/// `main` is its alias. Any thread.
@safe
public final class RelationCatalog: @unchecked Sendable {
    public let name: String
    let handle: OpaquePointer
    /// Keeps the instance.
    private let connection: Connection
    private let published = Atomic<UInt64>(0)
    /// By name. Every DDL statement publishes all system relations again, with the same columns.
    private let systemShapes = Lock<[String: RelationSnapshot]>([:])
    package let tableObserver: Lock<TableObserver?> = Lock(nil)
    package let filter: Lock<(any PublicationFilter)?> = Lock(nil)

    /// Of the last publication; each has a larger one.
    public var version: UInt64 { published.load(ordering: .acquiring) }

    /// Attaches a database called `name`. The connection stays free for other use.
    public init(attachingTo connection: Connection, name: String) throws(LeibrixError) {
        var message: UnsafeMutablePointer<CChar>?
        guard let made = unsafe lbx_catalog_attach(connection.handle, name, &message) else {
            throw unsafe .taken(message)
        }
        unsafe handle = unsafe made
        self.name = name
        self.connection = connection
    }

    /// Nothing happens when there is one.
    public func addSchema(_ schema: String) { unsafe lbx_catalog_add_schema(handle, schema) }

    /// Applies all changes as one and returns the catalog's new version. Missing schemas are made. Throws, with nothing
    /// changed, when a relation has two columns whose names differ in case only, or a view's query cannot be parsed.
    ///
    /// With an `overlay`, only connections with that scan token see the changes: what a transaction has not committed.
    /// `ended` names an overlay that goes away in the same moment.
    ///
    /// `otherNames`: columns that DuckDB would take for others, in every relation that is here or comes, and the names that it has them under; nil
    /// leaves them as they are.
    @discardableResult
    public func publish(
        _ changes: [RelationChange], overlay: UInt64 = 0, ended: UInt64 = 0, otherNames: [String: String]? = nil
    ) throws(LeibrixError) -> UInt64 {
        var publication = Publication(changes, overlay: overlay)
        (publication.ended, publication.otherNames) = (ended, otherNames)
        guard let filter = filter.withLock({ $0 }) else { return try apply(publication) }
        return try filter.publish(publication, apply: apply)
    }

    private func apply(_ publication: Publication) throws(LeibrixError) -> UInt64 {
        let (changes, otherNames) = (publication.changes, publication.otherNames)
        let (overlay, ended): (UInt64, UInt64) = (publication.overlay, publication.ended)
        let arena = NameArena()
        var kept: [RelationSnapshot] = []
        var parts: [lbx_change] = unsafe []
        for change in changes {
            var part = unsafe lbx_change()
            switch change {
            case .put(let schema, let name, let snapshot):
                unsafe part.schema = arena.add(schema)
                unsafe part.name = arena.add(name)
                unsafe part.snapshot = snapshot.handle
            case .drop(let schema, let name):
                unsafe part.schema = arena.add(schema)
                unsafe part.name = arena.add(name)
            case .virtual(let schema, let name, let columns, let version, let fixed, let rows):
                let shape = try virtualShape(columns, schema: schema, name: name)
                kept.append(shape)
                unsafe part.schema = arena.add(schema)
                unsafe part.name = arena.add(name)
                unsafe part.columns_of = unsafe shape.handle
                unsafe VirtualRelation(columns: columns, version: version, fixed: fixed, rows: rows).fill(&part)
            case .view(let schema, let name, let query):
                unsafe part.schema = arena.add(schema)
                unsafe part.name = arena.add(name)
                unsafe part.view = arena.add(query)
            case .live(let schema, let name, let columns, let source):
                let shape = try RelationSnapshot(columns: columns, rowGroups: [])
                kept.append(shape)
                unsafe part.schema = arena.add(schema)
                unsafe part.name = arena.add(name)
                unsafe part.columns_of = unsafe shape.handle
                unsafe LiveSource(columns: columns, source).fill(&part)
                if let indexed = source as? any IndexedRelation {
                    unsafe part.indexes.derived = arena.add(indexed.derivedSQL)
                    unsafe part.indexes.derived_count = indexed.derivedSQL.count
                    unsafe LiveSource.fillIndexCallbacks(&part.indexes)
                }
            }
            unsafe parts.append(part)
        }
        var message: UnsafeMutablePointer<CChar>?
        let version = withExtendedLifetime((arena, kept, changes)) {
            unsafe parts.withUnsafeBufferPointer { parts in
                unsafe Self.withNames(otherNames, arena) { names in
                    unsafe lbx_catalog_publish(handle, parts.baseAddress, parts.count, overlay, ended, names, &message)
                }
            }
        }
        guard version > 0 else { throw unsafe .taken(message) }
        published.max(version, ordering: .releasing)
        for case .live(let schema, let name, _, let table as any AcceleratedRelation) in changes where overlay == 0 {
            tableObserver.withLock { $0 }?.published(table, schema + "." + name)
        }
        return version
    }

    private func virtualShape(_ columns: [RelationColumn], schema: String, name: String)
        throws(LeibrixError) -> RelationSnapshot
    {
        let isSystem = schema == "pg_catalog" || schema == "information_schema"
        if isSystem, let known = systemShapes.withLock({ $0[name] }), known.columns == columns { return known }
        let shape = try RelationSnapshot(columns: columns, rowGroups: [])
        if isSystem { systemShapes.withLock { $0[name] = shape } }
        return shape
    }

    private static func withNames(_ names: [String: String]?, _ arena: NameArena, _ body: (UnsafePointer<lbx_other_names>?) -> UInt64) -> UInt64 {
        guard let names else { return body(nil) }
        let before: [UnsafePointer<CChar>?] = unsafe names.keys.map { unsafe arena.add($0) }
        let after: [UnsafePointer<CChar>?] = unsafe names.values.map { unsafe arena.add($0) }
        return unsafe before.withUnsafeBufferPointer { before in
            unsafe after.withUnsafeBufferPointer { after in
                var list = unsafe lbx_other_names(names: before.baseAddress, others: after.baseAddress, count: names.count)
                return unsafe body(&list)
            }
        }
    }

    /// The facts of a live relation have a new version: plans made with earlier ones are made again before they run.
    public func factsChanged() { unsafe lbx_catalog_facts_changed(handle) }
}

/// C strings that live as long as the arena.
@safe
private final class NameArena {
    private var strings: [UnsafeMutablePointer<CChar>] = unsafe []
    private var lists: [UnsafeMutablePointer<UnsafePointer<CChar>?>] = unsafe []

    func add(_ string: String) -> UnsafePointer<CChar> {
        let copy = unsafe strdup(string)!
        unsafe strings.append(copy)
        return unsafe UnsafePointer(copy)
    }

    func add(_ list: [String]) -> UnsafePointer<UnsafePointer<CChar>?> {
        let copy: UnsafeMutablePointer<UnsafePointer<CChar>?> = .allocate(capacity: list.count)
        for (place, string) in list.enumerated() { unsafe (copy + place).initialize(to: add(string)) }
        unsafe lists.append(copy)
        return unsafe UnsafePointer(copy)
    }

    deinit {
        while let string = unsafe strings.popLast() { unsafe free(string) }
        while let list = unsafe lists.popLast() { unsafe list.deallocate() }
    }
}

/// Rows of virtual relations that never change: made when a statement first reads them, and kept for all relations that have them.
public final class FixedRows: Sendable {
    private let rows: @Sendable () throws(LeibrixError) -> [[Value]]
    private let kept = Lock<[RowGroup]?>(nil)

    public init(_ rows: @escaping @Sendable () throws(LeibrixError) -> [[Value]]) { self.rows = rows }

    fileprivate func groups(_ types: [DataType]) throws(LeibrixError) -> [RowGroup] {
        if let groups = kept.withLock({ $0 }) { return groups }
        let made = try RowGroup.groups(of: rows(), types: types)
        kept.withLock { $0 = made }
        return made
    }
}

/// The callback's context of a virtual relation.
private final class VirtualRelation: Sendable {
    private let columns: [RelationColumn]
    private let version: (@Sendable () -> UInt64)?
    private let fixed: FixedRows?
    private let rows: @Sendable () throws(LeibrixError) -> [[Value]]
    private let kept = Lock<(version: UInt64, groups: [RowGroup])?>(nil)

    init(
        columns: [RelationColumn], version: (@Sendable () -> UInt64)?, fixed: FixedRows?,
        rows: @escaping @Sendable () throws(LeibrixError) -> [[Value]]
    ) {
        self.columns = columns
        self.version = version
        self.fixed = fixed
        self.rows = rows
    }

    /// Hands a reference to the C side, which gives it back through `release_context`.
    func fill(_ part: inout lbx_change) {
        unsafe part.context = unsafe Unmanaged.passRetained(self).toOpaque()
        unsafe part.materialize = { context, message in
            let relation = unsafe Unmanaged<VirtualRelation>.fromOpaque(context!).takeUnretainedValue()
            do throws(LeibrixError) {
                return try unsafe relation.snapshot()
            } catch {
                unsafe message?.pointee = strdup(error.codedText)
                return nil
            }
        }
        unsafe part.release_context = { context in unsafe Unmanaged<VirtualRelation>.fromOpaque(context!).release() }
    }

    private func snapshot() throws(LeibrixError) -> OpaquePointer {
        try unsafe RelationSnapshot.makeHandle(columns: columns, rowGroups: groups())
    }

    private func groups() throws(LeibrixError) -> [RowGroup] {
        // Asked before the rows are made: rows of a later version may be kept under an older one, never the reverse.
        let now = version?()
        if let now, let groups = kept.withLock({ $0?.version == now ? $0?.groups : nil }) { return groups }
        let types = columns.map(\.type)
        let made = try (fixed?.groups(types) ?? []) + RowGroup.groups(of: rows(), types: types)
        if let now { kept.withLock { $0 = (now, made) } }
        return made
    }
}

extension LeibrixError {
    /// From a message that the C side allocated.
    static func taken(_ message: UnsafeMutablePointer<CChar>?) -> LeibrixError {
        defer { unsafe free(message) }
        return .duckDB(unsafe message.map { unsafe String(cString: $0) } ?? "the scan shim gives no message")
    }
}

/// Is told of each table that everybody sees from now on, with its schema and name. It must not wait for the table.
package struct TableObserver: Sendable {
    let published: @Sendable (any AcceleratedRelation, String) -> Void

    package init(_ published: @escaping @Sendable (any AcceleratedRelation, String) -> Void) {
        self.published = published
    }
}
