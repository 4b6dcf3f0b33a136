public import Base

/// A copy of a home, and the last record that its worker knew for it. Workers report the marks of their whole copies:
/// a store that was restored knows less than they do.
public struct CopyMark: Sendable, Hashable {
    public var id: String
    public var origin: String
    public var term: Int64
    public var version: Int64
    /// The id of that record's primary.
    public var primary: String?

    public init(_ id: String, _ record: HomeRecord) {
        (self.id, origin, term, version) = (id, record.origin, record.term, record.version)
        primary = record.primary?.id
    }

    /// Of those copies that are whole, in the order of their ids.
    public static func all(of copies: [String: HomeRecord]) -> [CopyMark] {
        copies.filter { $0.value.names($0.key) }.map { CopyMark($0.key, $0.value) }.sorted { $0.id < $1.id }
    }

    /// Whether the copy was in use after the record was written.
    public func outranks(_ record: HomeRecord) -> Bool {
        origin == record.origin && (term, version) > (record.term, record.version)
    }

    public static func json(_ marks: [HomeID: [CopyMark]]) -> JSON {
        var items: [JSON] = []
        for (home, own) in marks.sorted(by: { $0.key < $1.key }) {
            for mark in own {
                let item: JSON = [
                    "tenant": .string(home.tenant), "part": .optional(home.part?.text), "id": .string(mark.id),
                    "origin": .string(mark.origin), "term": .integer(mark.term), "version": .integer(mark.version),
                    "primary": .optional(mark.primary),
                ]
                items.append(item)
            }
        }
        return .array(items)
    }

    /// Parts of a kind that this release does not know are left out.
    public static func all(in json: JSON?) -> [HomeID: [CopyMark]] {
        var marks: [HomeID: [CopyMark]] = [:]
        for item in json?.array ?? [] {
            let part = item["part"]?.string.map { HomePart($0) }
            guard let tenant = item["tenant"]?.string, part != .some(nil), let id = item["id"]?.string,
                let origin = item["origin"]?.string, let term = item["term"]?.integer,
                let version = item["version"]?.integer
            else { continue }
            var mark = CopyMark(id, HomeRecord(origin: origin, primary: nil))
            (mark.term, mark.version, mark.primary) = (term, version, item["primary"]?.string)
            marks[HomeID(tenant, part ?? nil), default: []].append(mark)
        }
        return marks
    }
}

extension HomeRecord {
    /// A running worker whose copy shows that this record's primary was replaced: the store has lost that.
    public func overtaker(of home: HomeID, among workers: [String: WorkerReport]) -> String? {
        workers.values.filter { worker in
            worker.marks[home, default: []].contains {
                $0.outranks(self) && ($0.term > term || $0.primary != primary?.id)
            }
        }.map(\.name).min()
    }

    /// Whether a running worker has a copy that was in use after this record was written.
    public func isOutranked(_ home: HomeID, among workers: [String: WorkerReport]) -> Bool {
        workers.values.contains { $0.marks[home, default: []].contains { $0.outranks(self) } }
    }
}
