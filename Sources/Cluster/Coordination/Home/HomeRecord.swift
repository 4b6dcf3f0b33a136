internal import Base

/// Where a tenant's tables and streams are, or one of its parts. It changes by compare-and-set alone.
public struct HomeRecord: Sendable, Hashable {
    /// A folder on a worker. A worker that lost its disk still has its name, but not the folder's random `id`.
    public struct Copy: Sendable, Hashable {
        public var worker: String
        public var id: String

        public init(worker: String, id: String) {
            self.worker = worker
            self.id = id
        }
    }

    /// Names a history. Records of different histories have no order, and never cause each other's copies to be deleted.
    public var origin: String
    /// The fencing token: one more for each new primary.
    public var term: Int64 = 1
    /// One more for each change.
    public var version: Int64 = 1
    /// The copy that takes writes; nil when the tenant was dropped or its home given up.
    public var primary: Copy?
    /// A copy that has every acknowledged commit.
    public var standby: Copy?
    /// Until there is a primary: the tenant's views and schemas, which every worker serves.
    public var views: String?
    /// Until there is a primary: the first object id that no worker has reserved.
    public var nextID: Int64?
    /// Of a part: it is gone for good, and the copies that the record names are to be deleted like any other.
    public var isDropped = false

    public init(origin: String, primary: Copy?, standby: Copy? = nil) {
        self.origin = origin
        self.primary = primary
        self.standby = standby
    }

    /// The next record of the same primary.
    public func with(standby: Copy?) -> HomeRecord {
        var next = self
        next.version += 1
        next.standby = standby
        return next
    }

    /// The first record of the next term.
    public func with(primary: Copy?) -> HomeRecord {
        var next = with(standby: nil)
        next.term += 1
        next.primary = primary
        (next.views, next.nextID) = (nil, nil)
        return next
    }

    public func precedes(_ other: HomeRecord) -> Bool { origin == other.origin && (term, version) < (other.term, other.version) }
    public func names(_ id: String) -> Bool { primary?.id == id || standby?.id == id }

    /// Of a tenant: forget-home has begun this history, and nothing was stored since.
    public var isForgotten: Bool { term == 1 && primary == nil && views == nil }

    /// The primary's worker, then the standby's.
    public var workers: [String] { [primary, standby].compactMap { $0?.worker } }

    public var text: String {
        func json(_ copy: Copy?) -> JSON { copy.map { ["worker": .string($0.worker), "id": .string($0.id)] } ?? .null }
        let record: JSON = [
            "format": 1, "origin": .string(origin), "term": .integer(term), "version": .integer(version), "primary": json(primary), "standby": json(standby),
        ]
        let shared: JSON = [
            "views": .optional(views), "next_id": .optional(nextID), "dropped": isDropped ? .bool(true) : .null,
        ]
        return JSON.object((record.members ?? []) + (shared.members ?? []).filter { !$0.value.isNull }).text()
    }

    /// A record that this release cannot read is a home on an unknown worker: taking it for none would let a second one begin.
    public init(_ text: String) {
        self.init(origin: "?", primary: Copy(worker: "?", id: "?"))
        guard let json = try? JSON.parse(text), json["format"]?.integer == 1, let origin = json["origin"]?.string, let term = json["term"]?.integer,
            let version = json["version"]?.integer
        else { return }
        func copy(_ name: String) -> Copy? {
            guard let worker = json[name]?["worker"]?.string, let id = json[name]?["id"]?.string else { return nil }
            return Copy(worker: worker, id: id)
        }
        (self.origin, self.term, self.version, primary, standby) = (origin, term, version, copy("primary"), copy("standby"))
        (views, nextID) = (json["views"]?.string, json["next_id"]?.integer)
        isDropped = json["dropped"]?.bool ?? false
    }
}
