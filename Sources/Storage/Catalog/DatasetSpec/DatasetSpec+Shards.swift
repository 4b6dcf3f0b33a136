// A sharded dataset holds no rows itself. Each shard is a dataset of its own that no statement names, and is placed, loaded and made READY like any other.
internal import Base

extension DatasetSpec {
    public struct Sharding: Sendable, Hashable {
        public var column: String
        public var count: Int
        /// Which of the shards this is; nil for the dataset that they make together.
        public var index: Int?
        /// The strategy of a dataset that is spread by date. Its one shard is at many workers, each with other epochs.
        public var spread: String?
    }

    public var isSharded: Bool { sharding != nil && !isShard }
    public var isShard: Bool { sharding?.index != nil }

    /// Of a shard: the dataset that it is part of.
    public var wholeKey: TenantName? { sharding?.index.map { TenantName(tenant, String(name.dropLast("#\($0)".count))) } }

    /// Empty unless it is sharded.
    public var shards: [DatasetSpec] {
        guard isSharded, let count = sharding?.count else { return [] }
        return (0..<count).map { index in
            var shard = self
            shard.name = key.shard(index).name
            shard.sharding?.index = index
            (shard.sourceSchema, shard.access, shard.binding) = (nil, DatasetAccess(), DatasetBinding())
            shard.checkedColumns = nil
            return shard
        }
    }

    mutating func takeSharding(_ reader: inout OptionReader) throws(LeibrixError) {
        switch (try reader.text("shard_by"), try reader.integer("shards", in: 2...Int64(CatalogLimits.shardsMax))) {
        case (nil, nil): break
        case (let column?, let count?): sharding = Sharding(column: column, count: Int(count))
        default: throw LeibrixError(.invalidOption, "options \"shard_by\" and \"shards\" go together", hint: "Write shard_by = 'customer_id', shards = 4.")
        }
    }
}

extension TenantName {
    public func shard(_ index: Int) -> TenantName { TenantName(tenant, "\(name)#\(index)") }
}
