internal import Base

/// One key as etcd keeps it.
public struct EtcdEntry: Sendable, Hashable {
    public var key: String
    public var value: String
    public var createRevision: Int64
    public var modRevision: Int64
    public var lease: Int64

    init?(_ json: JSON) {
        guard let key = Self.text(json["key"]) else { return nil }
        self.key = key
        value = Self.text(json["value"]) ?? ""
        createRevision = json["create_revision"].number
        modRevision = json["mod_revision"].number
        lease = json["lease"].number
    }

    private static func text(_ json: JSON?) -> String? {
        json?.string.flatMap { Base64.decode($0) }.map { String(decoding: $0, as: UTF8.self) }
    }
}

/// Which keys: one, or all that begin with a prefix.
public enum EtcdRange: Sendable, Hashable {
    case key(String)
    case prefix(String)

    var members: [JSON.Member] {
        switch self {
        case .key(let key): [.init("key", .bytes(key))]
        case .prefix(let prefix): [.init("key", .bytes(prefix)), .init("range_end", .string(Base64.encode(Self.end(of: prefix))))]
        }
    }

    /// The first key after all that begin with `prefix`.
    static func end(of prefix: String) -> [UInt8] {
        var bytes = Array(prefix.utf8)
        while let last = bytes.popLast() {
            if last < 0xFF { return bytes + [last + 1] }
        }
        return [0]
    }
}

public enum EtcdCompare: Sendable, Hashable {
    /// 0: there is no such key.
    case createRevision(String, Int64)
    case modRevision(String, Int64)
    case value(String, String)

    var json: JSON {
        switch self {
        case .createRevision(let key, let revision):
            ["target": "CREATE", "result": "EQUAL", "key": .bytes(key), "create_revision": .string(String(revision))]
        case .modRevision(let key, let revision):
            ["target": "MOD", "result": "EQUAL", "key": .bytes(key), "mod_revision": .string(String(revision))]
        case .value(let key, let value): ["target": "VALUE", "result": "EQUAL", "key": .bytes(key), "value": .bytes(value)]
        }
    }
}

public enum EtcdOperation: Sendable, Hashable {
    case put(String, String, lease: Int64 = 0)
    case delete(EtcdRange)
    case get(EtcdRange)
    /// A nested transaction without comparisons.
    case group([EtcdOperation])

    var json: JSON {
        switch self {
        case .put(let key, let value, let lease):
            ["request_put": ["key": .bytes(key), "value": .bytes(value), "lease": .string(String(lease))]]
        case .delete(let range): ["request_delete_range": .object(range.members)]
        case .get(let range): ["request_range": .object(range.members)]
        case .group(let operations): ["request_txn": ["success": .array(operations.map(\.json))]]
        }
    }
}

public struct EtcdOutcome: Sendable {
    /// Whether all comparisons held and the operations were done.
    public var succeeded: Bool
    public var revision: Int64
    /// Of each `get`, in order.
    public var found: [[EtcdEntry]]
    /// etcd gives a cluster that is restored from a snapshot another.
    public var clusterID = ""
}

extension JSON {
    static func bytes(_ text: String) -> JSON { .string(Base64.encode(Array(text.utf8))) }
}

extension JSON? {
    /// etcd writes 64-bit numbers as texts and leaves zeros out.
    var number: Int64 { self?.string.flatMap { Int64($0) } ?? self?.integer ?? 0 }
    var entries: [EtcdEntry] { (self?.array ?? []).compactMap { EtcdEntry($0) } }
}
