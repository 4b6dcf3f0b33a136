internal import Base
internal import Catalog
internal import Columnar
internal import Connectors
internal import StreamEngine

extension Sharding {
    var json: JSON {
        let key: JSON? = key.map {
            [
                "column": .string($0.column), "format": .string($0.format.rawValue),
                "partitioner": .string($0.partitioner.rawValue),
            ]
        }
        let cuts: [JSON] = cuts.map { ["types": .array($0.types.map(\.coded)), "pane": .optional($0.paneWidth)] }
        return [
            "name": .string(group.name), "group": .string(group.id), "shards": .integer(Int64(group.count)),
            "key": key ?? .null, "partitions": .integer(Int64(partitionCount)),
            "inputs": .object(inputs.sorted { $0.key < $1.key }.map { JSON.Member($0, $1.json) }),
            "output": output?.json ?? .null, "cuts": .array(cuts), "copy": copy?.json ?? .null,
        ]
    }

    /// nil for what `json` does not write.
    init?(json: JSON) {
        guard let name = json["name"]?.string, let id = json["group"]?.string, let count = json["shards"]?.integer
        else { return nil }
        self.init(group: ShardGroup(name: name, id: id, count: Int(count)))
        partitionCount = Int(json["partitions"]?.integer ?? 0)
        if let stored = json["key"], let column = stored["column"]?.string {
            guard let format = stored["format"]?.string.flatMap(TopicKey.Format.init),
                let partitioner = stored["partitioner"]?.string.flatMap(TopicKey.Partitioner.init)
            else { return nil }
            key = TopicKey(column: column)
            key?.format = format
            key?.partitioner = partitioner
        }
        for member in json["inputs"]?.members ?? [] { inputs[member.name] = TaskRelation(json: member.value) }
        output = json["output"].flatMap(TaskRelation.init)
        copy = json["copy"].flatMap(Copy.init)
        for cut in json["cuts"]?.array ?? [] {
            let coded = cut["types"]?.array ?? []
            let types = coded.compactMap { DataType(coded: $0) }
            guard types.count == coded.count else { return nil }
            cuts.append(TaskCut(types: types, paneWidth: cut["pane"]?.integer))
        }
    }
}

extension TaskRelation {
    fileprivate var json: JSON {
        ["keys": .array(keys.sorted().map { .integer(Int64($0)) }), "aggregated": .bool(isAggregated)]
    }

    fileprivate init?(json: JSON) {
        guard let keys = json["keys"]?.array else { return nil }
        self.init(keys: Set(keys.compactMap(\.integer).map { Int($0) }), isAggregated: json["aggregated"]?.bool == true)
    }
}

extension Sharding.Copy {
    fileprivate var json: JSON {
        [
            "origin": .string(origin), "revision": .integer(Int64(revision)), "cut": .optional(cut.map { Int64($0) }),
            "view": .bool(isOfView), "caches": .bool(cachesLookups),
        ]
    }

    fileprivate init?(json: JSON) {
        guard let origin = json["origin"]?.string else { return nil }
        self.init(
            origin: origin, revision: Int(json["revision"]?.integer ?? 0), cut: json["cut"]?.integer.map { Int($0) },
            isOfView: json["view"]?.bool == true, cachesLookups: json["caches"]?.bool == true)
    }
}
