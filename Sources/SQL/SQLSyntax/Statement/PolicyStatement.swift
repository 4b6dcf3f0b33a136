/// CREATE, ALTER and DROP POLICY, and ALTER … ROW LEVEL SECURITY.
public struct PolicyStatement: Sendable, Hashable {
    public enum Action: Sendable, Hashable {
        case create(String, isRestrictive: Bool)
        case alter(String)
        case rename(String, to: String)
        case drop(String, ifExists: Bool)
        /// nil leaves a setting as it is.
        case setRowSecurity(isEnabled: Bool?, isForced: Bool?)
    }

    public var tag: String
    public var relation: ObjectName
    public var action: Action
    /// FOR, in capitals.
    public var command = "ALL"
    /// TO; empty where it is not written.
    public var roles: [Identifier] = []
    /// The expression of USING.
    public var condition: String?
    /// The expression of WITH CHECK.
    public var check: String?
    /// IF EXISTS: a missing relation is no error.
    public var isLenient = false
    /// CREATE OR REPLACE
    public var orReplace: Bool = false
}
