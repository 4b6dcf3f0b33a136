public import Base
public import Catalog
public import Columnar

/// What a relation's name stands for at one moment.
public struct RelationFacts: Sendable, Equatable {
    public struct Column: Sendable, Equatable {
        public var name: String
        /// A table's attribute number, which tells a column from another that took its name. Otherwise 0.
        public var number: Int
        /// nil if it cannot be locked.
        public var keyType: KeyType?

        public init(_ name: String, number: Int, keyType: KeyType?) {
            (self.name, self.number, self.keyType) = (name, number, keyType)
        }

        public init(_ name: String, _ type: DataType, number: Int = 0) {
            self.init(name, number: number, keyType: KeyType(type))
        }
    }

    /// Stays through REFRESH and CREATE OR REPLACE. A relation that takes the name later has another.
    public var identity: String
    /// Empty where this process does not know them: of a dataset that it has not loaded.
    public var columns: [Column]
    /// The identities of the relations whose row policies filter it: its own, and those behind a view.
    public var protections: Set<String> = []
    /// Whether some of those policies are chosen by the reader's roles, and not by those of a view's owner.
    public var hasReaderPolicies = false
    /// The owner, if the relation's own policies do not restrict that role.
    public var exemptRole: String?
    /// The sets of columns that a constraint keeps unique.
    public var uniqueKeys: [Set<String>] = []
    /// The types of the columns that are enums, or hold some.
    public var enumColumns: [String: DataType] = [:]
    /// Differs after a change of the above, even one that was undone since.
    public var versions: [UInt64] = []
    /// Of a dataset, by the folded names that have gone: what their columns are called now.
    public var renames: [String: String] = [:]

    public init(identity: String, columns: [Column]) { (self.identity, self.columns) = (identity, columns) }
}

/// The committed definitions of a tenant's first database.
public protocol RelationInspector: Sendable {
    /// nil where there is no such relation.
    func facts(schema: String, name: String) -> RelationFacts?
    func role(named name: String) -> UserRecord?
    /// The role, and all that it is a member of.
    func memberships(of role: String) -> Set<String>
    /// A text that differs whenever the relation's rows do. nil if only a transaction can hold them still.
    func contentVersion(schema: String, name: String) -> String?
}

extension RelationInspector {
    public func contentVersion(schema: String, name: String) -> String? { nil }
}

/// A session that can run the statements of published pages.
public protocol InspectingSession {
    var inspector: any RelationInspector { get }
    /// Holds for the statements that follow.
    func setPageTrust(_ trust: PageTrust) throws(LeibrixError)
}
