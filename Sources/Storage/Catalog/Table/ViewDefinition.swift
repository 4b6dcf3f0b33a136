/// A view: a SELECT under a name.
public struct ViewDefinition: Sendable, Hashable {
    public var id: TableID
    public var schema: String
    public var name: String
    /// The SELECT as the engine reads it, names in it resolved to schemas when the view was made.
    public var sql: String
    /// The SELECT as its author wrote it.
    public var definition: String
    public var columns: [ColumnDefinition]
    /// Tables and views that it reads, so that dropping one of them asks for CASCADE.
    public var reads: [TableID]
    public var owner: String
    public var privileges: [PrivilegeGrant]
    public var comment: String?
    /// CREATE MATERIALIZED VIEW made it, of a query that no stream can keep: it is computed when it is read, like every view here.
    public var isMaterialized = false
    /// Of a partition, which is a view to who reads it and a table to all others.
    public var partition: PartitionDefinition?
    /// WITH CHECK OPTION: local or cascaded.
    public var checkOption: String?
    /// security_invoker: it reads with the privileges and policies of the session's user, not of its owner.
    package var isInvoker: Bool = false
    /// By the columns' names.
    public var columnComments: [String: String] = [:]
    /// By their names.
    public var triggers: [TriggerDefinition] = []
    /// Of a materialized view.
    package var rowSecurity = RowSecurity()
    /// Set for a view that was imported with its source's tables, and follows its source.
    package var mirror: MirrorOrigin?
    /// security_barrier: nothing of a reader's statement is evaluated on the rows that the view leaves out.
    package var isBarrier: Bool = false

    public init(
        id: TableID, schema: String, name: String, sql: String, columns: [ColumnDefinition], reads: [TableID] = [], owner: String,
        privileges: [PrivilegeGrant] = [], comment: String? = nil
    ) {
        self.id = id
        self.schema = schema
        self.name = name
        self.sql = sql
        definition = sql
        self.columns = columns
        self.reads = reads
        self.owner = owner
        self.privileges = privileges
        self.comment = comment
    }
}

/// A schema. `public` is there from the start.
public struct SchemaDefinition: Sendable, Hashable {
    public var id: TableID
    public var name: String
    public var owner: String
    public var privileges: [PrivilegeGrant]
    /// Of `public`: what everybody has there from the start was changed, so that `privileges` is all there is.
    public var isRestricted = false
    public var defaults: [DefaultPrivileges] = []
    /// Of `public`: see `TableCatalog.hostViewSecurity`.
    package var hostViewSecurity: [String: RowSecurity] = [:]
    public var comment: String?
    /// Of `public`: ALTER DEFAULT PRIVILEGES without IN SCHEMA.
    package var databaseDefaults: [DefaultPrivileges] = []

    public init(id: TableID, name: String, owner: String, privileges: [PrivilegeGrant] = [], comment: String? = nil) {
        self.id = id
        self.name = name
        self.owner = owner
        self.privileges = privileges
        self.comment = comment
    }
}
