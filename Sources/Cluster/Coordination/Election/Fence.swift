/// The right to write the cluster's store: larger for every later leader.
///
/// The revision is that of the leader's key in etcd. A store that is restored from a snapshot counts on from the snapshot's revision, below
/// what leaders since then had; each restore therefore begins a generation.
public struct Fence: Sendable, Hashable, Comparable, CustomStringConvertible {
    public let generation: Int64
    public let revision: Int64

    static let revisionBits: Int64 = 47

    public init(generation: Int64, revision: Int64) {
        self.generation = generation
        self.revision = revision
    }

    /// Both as one number of the same order: 2^16 generations of 2^47 revisions.
    public var packed: Int64 { generation << Self.revisionBits | revision }

    public static func < (a: Fence, b: Fence) -> Bool { (a.generation, a.revision) < (b.generation, b.revision) }
    public var description: String { "\(generation).\(revision)" }
}
