// All that one database keeps in memory to answer faster. Each holder has its own limit in bytes and its own rule of
// eviction. The ledger lists them together, and passes on the events that concern all of them.
internal import Base
package import Columnar
internal import Platform

package protocol MemoryHolder: Sendable {
    var ledgerEntries: [LedgerEntry] { get }
    /// Frees what it holds of the working memory, for a statement that has found none. Returns whether that was any.
    func giveUpMemory() -> Bool
    /// Follows a changed limit, and frees what belongs to relations that are gone.
    func tidy(_ database: MemoryLedger.Database)
    /// An answer over these relations was wrong, so nothing that was derived from them may be used again.
    func discard(derivedFrom relations: [MemoryLedger.Relation])
}

extension MemoryHolder {
    package func giveUpMemory() -> Bool { false }
    package func tidy(_ database: MemoryLedger.Database) {}
    package func discard(derivedFrom relations: [MemoryLedger.Relation]) {}
}

package final class MemoryLedger: Sendable {
    package struct Database: Sendable {
        /// The limit of its working memory.
        package let memoryBytes: Int
        /// Whether "schema.name" exists.
        package let hasRelation: @Sendable (String) -> Bool

        package init(memoryBytes: Int, hasRelation: @escaping @Sendable (String) -> Bool) {
            (self.memoryBytes, self.hasRelation) = (memoryBytes, hasRelation)
        }

        /// The limit of its kept plans, and also that of its kept statements.
        package var textCacheBytes: Int { max(MemoryLedger.textCacheBytesMin, memoryBytes / 8) }
    }

    package struct Relation: Sendable, Hashable {
        package let schema: String
        package let name: String

        package init(schema: String, name: String) { (self.schema, self.name) = (schema, name) }

        package var qualifiedName: String { "\(schema).\(name)" }
        package var shownName: String { Self.shownName(of: qualifiedName) }

        /// As the system tables have it, without the default schema.
        package static func shownName(of qualifiedName: String) -> String {
            String(qualifiedName.trimmingPrefix("public.").trimmingPrefix("main."))
        }
    }

    package static let textCacheBytesMin: Int = 24 << 20

    /// Those of leibrix.memory.
    package static let columns: [DataType.Field] = [
        .init("tenant", .varchar), .init("kind", .varchar), .init("relation", .varchar), .init("name", .varchar),
        .init("budget", .varchar), .init("entries", .bigInt), .init("bytes", .bigInt), .init("hits", .bigInt),
        .init("saved_ms", .double), .init("spent_ms", .double),
    ]

    private let tenant: String
    private let registered: Lock<[any MemoryHolder]> = Lock([])

    package init(tenant: String) { self.tenant = tenant }

    private var holders: [any MemoryHolder] { registered.withLock { $0 } }

    package func register(_ holder: any MemoryHolder) { registered.withLock { $0.append(holder) } }

    package func giveUpMemory() -> Bool { holders.map { $0.giveUpMemory() }.contains(true) }

    package func tidy(_ database: Database) { for holder in holders { holder.tidy(database) } }

    /// The holders discard in the order of their registration, so one that is filled from others must come after them.
    package func discard(derivedFrom relations: [Relation]) {
        for holder in holders { holder.discard(derivedFrom: relations) }
    }

    /// One for each kind, relation and name that holds memory, the largest first.
    package var entries: [LedgerEntry] {
        var merged: [[String?]: LedgerEntry] = [:]
        for entry in holders.flatMap(\.ledgerEntries) where entry.bytes > 0 {
            let key: [String?] = [entry.kind.rawValue, entry.relation, entry.name]
            if merged[key]?.add(entry) == nil { merged[key] = entry }
        }
        return merged.values.sorted { $0.bytes > $1.bytes }
    }

    package var rows: [[Value]] {
        entries.map { entry in
            let texts: [String?] = [tenant, entry.kind.rawValue, entry.relation, entry.name, entry.kind.budget]
            let counts: [Int?] = [entry.entries, entry.bytes, entry.hits]
            var row: [Value] = texts.map { $0.map(Value.string) ?? .null }
            for count in counts { row.append(count.map { .integer(Int64($0)) } ?? .null) }
            for nanos in [entry.savedNanos, entry.spentNanos] {
                row.append(nanos.map { .double(Double($0) / 1e6) } ?? .null)
            }
            return row
        }
    }
}
