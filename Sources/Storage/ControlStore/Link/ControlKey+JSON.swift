package import Base
internal import Catalog

extension ControlWrite {
    /// As it goes to another process.
    package var json: JSON {
        switch self {
        case .put(let record):
            let (kind, value) = record.encoded
            return ["put": .string(kind), "value": .string(value)]
        case .delete(let key): return ["delete": key.json]
        }
    }

    package init?(json: JSON) {
        if let kind = json["put"]?.string, let value = json["value"]?.string, let record = ControlRecord(kind: kind, value: value) {
            self = .put(record)
        } else if let key = json["delete"].flatMap({ ControlKey(json: $0) }) {
            self = .delete(key)
        } else {
            return nil
        }
    }
}

extension ControlKey {
    var json: JSON {
        switch self {
        case .tenant(let name): ["tenant", .string(name)]
        case .user(let name): ["user", .string(name)]
        case .catalog(let key): ["catalog", .string(key.tenant), .string(key.name)]
        case .dataset(let key): ["dataset", .string(key.tenant), .string(key.name)]
        case .epoch(let key, let epochID, let version): ["epoch", .string(key.tenant), .string(key.name), .string(epochID), .string(String(version))]
        case .setting(let name): ["setting", .string(name)]
        }
    }

    init?(json: JSON) {
        let words = (json.array ?? []).compactMap(\.string)
        switch (words.first, words.count) {
        case ("tenant", 2): self = .tenant(words[1])
        case ("user", 2): self = .user(words[1])
        case ("catalog", 3): self = .catalog(TenantName(words[1], words[2]))
        case ("dataset", 3): self = .dataset(TenantName(words[1], words[2]))
        case ("epoch", 5):
            guard let version = Int64(words[4]) else { return nil }
            self = .epoch(TenantName(words[1], words[2]), epochID: words[3], version: version)
        case ("setting", 2): self = .setting(words[1])
        default: return nil
        }
    }
}
