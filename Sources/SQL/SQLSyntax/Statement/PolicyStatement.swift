/// CREATE, ALTER and DROP POLICY, and ALTER DATASET … ROW LEVEL SECURITY.
public struct PolicyStatement: Sendable, Hashable {
    public enum Action: Sendable, Hashable {
        case create(String, isRestrictive: Bool)
        case alter(String)
        case rename(String, to: String)
        case drop(String, ifExists: Bool)
        case setRowSecurity(Bool)
    }

    public var tag: String
    public var dataset: ObjectName
    public var action: Action
    /// TO; empty where it is not written.
    public var roles: [Identifier] = []
    /// The expression of USING.
    public var condition: String?
}
