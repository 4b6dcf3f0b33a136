public import Columnar

/// A table: what CREATE and ALTER TABLE made of it.
public struct TableDefinition: Sendable, Hashable {
    public var id: TableID
    public var schema: String
    public var name: String
    /// The columns there are, in the order of `SELECT *`.
    public var columns: [TableColumn]
    /// Stored behind the columns, for indexes alone.
    public var derived: [DerivedColumn] = []
    /// The attribute number that the next added column gets.
    public var nextAttributeNumber: Int16
    public var keys: [KeyConstraint]
    public var checks: [CheckConstraint]
    public var foreignKeys: [ForeignKey]
    /// Those of keys among them.
    public var indexes: [IndexDefinition]
    public var owner: String
    public var privileges: [PrivilegeGrant]
    public var comment: String?
    /// By the constraint's number.
    public var constraintComments: [TableID: String] = [:]
    /// By name, which is the order in which they run.
    public var triggers: [TriggerDefinition] = []
    /// After DISABLE TRIGGER ALL: changes of this table are not checked against foreign keys, and cascade to no other.
    public var ignoresForeignKeys = false
    /// Of a session, gone with it.
    public var isTemporary: Bool
    /// Set for a read-only copy that follows a table of another database.
    package var mirror: MirrorOrigin?
    /// PARTITION BY
    public var partitioning: Partitioning?
    /// WITH (time_column = …, retain = …)
    package var retention: TableRetention?
    package var rowSecurity = RowSecurity()

    public init(
        id: TableID, schema: String, name: String, columns: [TableColumn], nextAttributeNumber: Int16? = nil,
        keys: [KeyConstraint] = [], checks: [CheckConstraint] = [], foreignKeys: [ForeignKey] = [],
        indexes: [IndexDefinition] = [], owner: String, privileges: [PrivilegeGrant] = [], comment: String? = nil,
        isTemporary: Bool = false
    ) {
        self.id = id
        self.schema = schema
        self.name = name
        self.columns = columns
        self.nextAttributeNumber = nextAttributeNumber ?? (columns.map(\.attributeNumber).max() ?? 0) + 1
        self.keys = keys
        self.checks = checks
        self.foreignKeys = foreignKeys
        self.indexes = indexes
        self.owner = owner
        self.privileges = privileges
        self.comment = comment
        self.isTemporary = isTemporary
    }
}

/// What an index needs to know of a row besides its columns: an expression's value, or whether a partial index has the row. It is
/// computed with every write and no statement sees it.
public struct DerivedColumn: Sendable, Hashable {
    /// Its own in the table, whatever its columns are called.
    public var id: TableID
    public var sql: String
    public var type: DataType

    public init(id: TableID, sql: String, type: DataType) {
        self.id = id
        self.sql = sql
        self.type = type
    }
}

extension TableDefinition {
    /// Types of what a row holds: its columns, then what is derived from them.
    public var storedTypes: [DataType] { columns.map(\.type) + derived.map(\.type) }

    /// Where a row holds a derived value.
    public func position(ofDerived sql: String) -> Int? { derived.firstIndex { $0.sql == sql }.map { columns.count + $0 } }

    /// Where a row holds a part of a key.
    public func position(of part: IndexDefinition.Part) -> Int? {
        switch part {
        case .column(let number): position(ofAttribute: number)
        case .expression(let sql): position(ofDerived: sql)
        }
    }

    /// Whether an index still wants a derived value. Dropping an index leaves it behind until rows are copied.
    public func isWanted(_ derived: DerivedColumn) -> Bool { indexes.contains { $0.derivedSQL.contains(derived.sql) } }

    /// The conditions of the partial indexes that alone have a value as a key: for other rows it is NULL, and cannot fail. nil where all rows have it.
    package func conditions(of derived: DerivedColumn) -> [String]? {
        let users = indexes.filter { $0.derivedSQL.contains(derived.sql) }
        // Terms are read whatever the condition.
        guard IndexDefinition.expression(ofTerms: derived.sql) == nil, users.allSatisfy({ $0.condition != nil && $0.condition != derived.sql }) else { return nil }
        return users.compactMap(\.condition)
    }

    public var primaryKey: KeyConstraint? { keys.first { $0.kind == .primary } }

    /// The column's place in `columns`. A name without capitals finds one with some, where there is none of exactly that name.
    public func position(ofColumn name: String) -> Int? {
        columns.firstIndex { $0.name == name } ?? columns.firstIndex { $0.name.utf8.count == name.utf8.count && TableCatalog.folded($0.name) == name }
    }

    /// The same for a new name, which must differ from every one there is.
    public func position(ofColumn name: String, isExact: Bool) -> Int? { isExact ? columns.firstIndex { $0.name == name } : position(ofColumn: name) }

    /// The column's place in `columns`.
    public func position(ofAttribute number: Int16) -> Int? { columns.firstIndex { $0.attributeNumber == number } }

    public func index(_ id: TableID) -> IndexDefinition? { indexes.first { $0.id == id } }

    /// The index that enforces a key.
    public func index(of key: KeyConstraint) -> IndexDefinition? { index(key.index) }

    /// Names of columns by attribute number, for messages and DDL.
    public func columnNames(_ numbers: [Int16]) -> [String] {
        numbers.compactMap { number in columns.first { $0.attributeNumber == number }?.name }
    }
}
