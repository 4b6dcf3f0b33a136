/// How shards that load by themselves come to one state of their source. States are named by their marks.
public enum ShardRule {
    /// The state that a shard is to load; nil for the newest. The first shard chooses, and stays until the others have its state too: else a source that
    /// changes faster than it loads would never be whole. `isImpatient`: it has waited long enough, since they may be unable to.
    public static func wanted(isFirst: Bool, first: String?, whole: String?, isImpatient: Bool) -> String? {
        isFirst && (isImpatient || first == whole) ? nil : first
    }

    /// Whether shards that are READY at these states make the dataset's next READY set.
    public static func completes(_ shards: [String?], whole: String?) -> Bool { shards.allSatisfy { $0 == shards[0] && $0 != whole } }
}
