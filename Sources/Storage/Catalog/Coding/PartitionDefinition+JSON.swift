internal import Base
internal import Columnar

extension Partitioning {
    var coded: JSON {
        [
            "strategy": .string(strategy.rawValue), "columns": .array(columns.map { .integer(Int64($0)) }),
            "expressions": .array(expressions.map { ["sql": .string($0.sql), "type": $0.type.coded] }),
        ]
    }

    init?(coded json: JSON) {
        guard let strategy = json["strategy"]?.string.flatMap({ Strategy(rawValue: $0) }), let columns = json["columns"]?.array else { return nil }
        self.init(strategy, columns: columns.compactMap { $0.integer.flatMap { Int16(exactly: $0) } })
        for key in json["expressions"]?.array ?? [] {
            guard let sql = key["sql"]?.string, let type = key["type"].flatMap({ DataType(coded: $0) }) else { return nil }
            expressions.append(Key(sql: sql, type: type))
        }
    }
}

extension PartitionDefinition {
    var coded: JSON {
        [
            "table": .integer(Int64(table.rawValue)), "parent": .integer(Int64(parent.rawValue)), "bound": bound.coded,
            "partitioning": partitioning?.coded ?? .null,
        ]
    }

    init?(coded json: JSON) {
        guard let table = json["table"]?.integer.flatMap({ UInt32(exactly: $0) }), let parent = json["parent"]?.integer.flatMap({ UInt32(exactly: $0) }),
            let bound = json["bound"].flatMap({ Bound(coded: $0) })
        else { return nil }
        self.init(table: TableID(table), parent: TableID(parent), bound: bound, partitioning: json["partitioning"].flatMap { Partitioning(coded: $0) })
    }
}

extension PartitionDefinition.Bound {
    fileprivate var coded: JSON {
        func list(_ values: [String]) -> JSON { .array(values.map { .string($0) }) }
        return switch self {
        case .range(let from, let to): ["from": list(from), "to": list(to)]
        case .list(let values): ["values": list(values)]
        case .hash(let modulus, let remainder): ["modulus": .integer(modulus), "remainder": .integer(remainder)]
        case .rest: ["rest": .bool(true)]
        }
    }

    fileprivate init?(coded json: JSON) {
        func list(_ name: String) -> [String]? { json[name]?.array?.compactMap(\.string) }
        if let from = list("from"), let to = list("to") {
            self = .range(from: from, to: to)
        } else if let values = list("values") {
            self = .list(values)
        } else if let modulus = json["modulus"]?.integer, let remainder = json["remainder"]?.integer {
            self = .hash(modulus: modulus, remainder: remainder)
        } else if json["rest"]?.bool == true {
            self = .rest
        } else {
            return nil
        }
    }
}
