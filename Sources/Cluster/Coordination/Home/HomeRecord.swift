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

    /// How a term ended. A restored store can give one term to two primaries, so a term's number does not identify it.
    struct EndedTerm: Sendable, Hashable {
        var term: Int64
        /// The id of its primary's copy.
        var primary: String?
        /// Of its last record.
        var version: Int64
    }

    /// A copy that was away for more terms is kept until an operator deletes it.
    static let lineageMax = 64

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
    /// It was loaded from a saved file, and no worker has confirmed it yet.
    public var isRestored = false
    /// The latest terms that led to this one, oldest first. Earlier releases recorded none.
    var lineage: [EndedTerm] = []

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
        next.isRestored = false
        return next
    }

    /// The first record of the next term.
    public func with(primary: Copy?) -> HomeRecord {
        var next = with(standby: nil)
        next.lineage = lineage.suffix(Self.lineageMax - 1) + [asEndedTerm]
        next.term += 1
        next.primary = primary
        (next.views, next.nextID) = (nil, nil)
        return next
    }

    public func precedes(_ other: HomeRecord) -> Bool { origin == other.origin && (term, version) < (other.term, other.version) }

    private var asEndedTerm: EndedTerm { EndedTerm(term: term, primary: primary?.id, version: version) }

    /// Whether this record follows from the one that a copy was last used under. Only then does its primary have every
    /// commit that the copy acknowledged.
    public func descends(from mark: CopyMark) -> Bool {
        guard mark.origin == origin, (mark.term, mark.version) < (term, version) else { return false }
        guard let own = (lineage + [asEndedTerm]).first(where: { $0.term == mark.term }) else {
            // A release without lineages ended that term.
            return lineage.count < Self.lineageMax
        }
        return own.primary == mark.primary && mark.version <= own.version
    }

    public func names(_ id: String) -> Bool { primary?.id == id || standby?.id == id }

    /// Of a tenant: forget-home has begun this history, and nothing was stored since.
    public var isForgotten: Bool { term == 1 && primary == nil && views == nil }

    /// The primary's worker, then the standby's.
    public var workers: [String] { isFence ? [] : [primary, standby].compactMap { $0?.worker } }

    /// The first record of a history that a restore is about to fill. Its primary is at no worker, so every release
    /// closes its copy, and none claims the home.
    package static func fence(origin: String) -> HomeRecord {
        HomeRecord(origin: origin, primary: Copy(worker: "", id: origin))
    }

    package var isFence: Bool { primary?.worker == "" }

    /// The marker of a primary whose history was replaced. Its standby does not exist, so that no release opens the
    /// copy unless the store names it.
    package var abandoned: HomeRecord {
        var marker = self
        marker.standby = Copy(worker: "", id: "")
        return marker
    }

    package var isAbandoned: Bool { standby?.id == "" }

    public var text: String {
        func json(_ copy: Copy?) -> JSON { copy.map { ["worker": .string($0.worker), "id": .string($0.id)] } ?? .null }
        let record: JSON = [
            "format": 1, "origin": .string(origin), "term": .integer(term), "version": .integer(version), "primary": json(primary), "standby": json(standby),
        ]
        let terms = lineage.map { JSON.array([.integer($0.term), .optional($0.primary), .integer($0.version)]) }
        let shared: JSON = [
            "views": .optional(views), "next_id": .optional(nextID), "dropped": isDropped ? .bool(true) : .null,
            "restored": isRestored ? .bool(true) : .null, "lineage": lineage.isEmpty ? .null : .array(terms),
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
        isRestored = json["restored"]?.bool ?? false
        lineage = (json["lineage"]?.array ?? []).compactMap { item in
            guard let fields = item.array, fields.count == 3, let term = fields[0].integer,
                let version = fields[2].integer
            else { return nil }
            return EndedTerm(term: term, primary: fields[1].string, version: version)
        }
    }
}
