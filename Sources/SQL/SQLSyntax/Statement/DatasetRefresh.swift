/// REFRESH DATASET name [SNAPSHOT 'id'] [, …] [FULL] [FORCE] [RETURNING *]
public struct DatasetRefresh: Sendable, Hashable {
    public struct Target: Sendable, Hashable {
        public var name: ObjectName
        public var snapshot: String?
    }

    public var targets: [Target] = []
    public var isFull: Bool = false
    public var acceptsShrink: Bool = false
    public var returnsReceipts: Bool = false
}
