// What the phases before the engine have made of statements, for all sessions of a database (ADR 0052).
package import Analyzer
package import Base
package import Caching
package import Columnar
internal import DuckDBKit
internal import Platform
package import SQLSyntax

package final class StatementCache: MemoryHolder {
    package enum Phase: Int, CaseIterable, Sendable {
        case analyzed, described, prepared
        /// A text with parameters in the place of its values, or the `TextShape` of a point plan.
        case lifted
        /// By `TextShape`.
        case history
        /// By `Fingerprint`: only the names and origins of a query's columns.
        case named

        /// In leibrix.memory.
        fileprivate var name: String { self == .lifted ? "without constants" : self == .history ? "shapes" : "\(self)" }
    }

    /// All that an entry depends on but definitions.
    package struct Key: Hashable, Sendable {
        package var phase: Phase
        @Bytewise package var sql: String
        let profile: ExecutionProfile
        package var clientTypes: [DataType?]
        /// The sizes of lifted constants, or the client's numbers of a described text's parameters.
        package var numbers: [Int] = []
        package var wantedTypes: [Int: DataType] = [:]

        package init(_ phase: Phase, _ sql: String, _ profile: ExecutionProfile, clientTypes: [DataType?] = []) {
            (self.phase, self.profile, self.clientTypes) = (phase, profile, clientTypes)
            self.sql = sql
        }

        /// Of the point plan for a shape, under the settings of a text's key.
        package static func point(of shape: TextShape, _ text: Key) -> Key {
            var key = Key(.lifted, shape.key, text.profile)
            key.numbers = shape.literals.map(\.sizeClass)
            return key
        }

        /// What varies does not depend on row policies, so all users with one search path share it.
        package static func history(of shape: TextShape, _ text: Key) -> Key {
            let own: ExecutionProfile = text.profile
            let profile = ExecutionProfile(searchPath: own.searchPath, timeZone: "", dialect: own.dialect)
            var key = Key(.history, shape.key, profile)
            key.numbers = [own.accelerates ? 1 : 0]
            return key
        }

        /// The text tells nearly all apart, but for the same text under other policies.
        package func hash(into hasher: inout Hasher) {
            hasher.combine(sql)
            if !profile.rowPolicies.isEmpty { hasher.combine(profile) }
        }

        fileprivate var bytes: Int {
            let perByte: Int =
                phase == .described || phase == .history ? 3 : phase == .analyzed || phase == .named ? 8 : 16
            return KeptStatements.bytes(ofText: sql, perByte: perByte, settings: profile.key)
        }
    }

    /// The definitions that a session sees.
    package struct Versions: Equatable, Sendable {
        package let relations: UInt64
        package let tables: PlanVersion

        package init(relations: UInt64, tables: PlanVersion) { (self.relations, self.tables) = (relations, tables) }
    }

    package enum Value: Sendable {
        case analysis(Analysis?)
        case description(Description)
        case history(ShapeHistory)
        /// It asks nothing of its session.
        case statement(PreparedStatement)
        /// A lifted text whose constants have to stay.
        case unliftable
    }

    private final class Entry: Sendable {
        let value: Value
        let versions: Versions
        /// With these it outlasts the changes that do not touch it.
        let dependencies: Dependencies?

        init(_ value: Value, _ versions: Versions, _ dependencies: Dependencies?) {
            (self.value, self.versions, self.dependencies) = (value, versions, dependencies)
        }

        /// A history only says what is worth trying.
        var isLasting: Bool { if case .history = value { true } else { false } }

        func holds(at now: Versions) -> Bool { versions == now || isLasting || dependencies?.hold == true }
    }

    private struct State {
        var entries: LRUCache<Key, Entry> = LRUCache(countMax: SessionLimits.keptStatementsMax)
        var relations: UInt64 = 0
        var hits: [Int] = Phase.allCases.map { _ in 0 }
        var bytesMax: Int = MemoryLedger.textCacheBytesMin / 100 * KeptStatements.statementsPercent
    }

    private let state: Lock<State> = Lock(State())

    package init() {}

    /// `isCurrent` is false if it was made under other versions.
    package func find(_ key: Key, at versions: Versions) -> (value: Value, isCurrent: Bool)? {
        let found: Entry? = state.withLock { state in
            let entry: Entry? = state.entries.value(for: key)
            if entry?.versions == versions { state.hits[key.phase.rawValue] += 1 }
            return entry
        }
        guard let entry = found, entry.holds(at: versions) else { return nil }
        return (entry.value, entry.versions == versions)
    }

    /// `versions` must have been read before it was made. `plan` is that of a prepared query.
    package func keep(_ value: Value, for key: Key, at versions: Versions, plan: EnginePlan? = nil) {
        let entry: Entry = Entry(value, versions, plan.flatMap(Self.dependencies))
        let isOfShape: Bool = key.phase == .lifted || key.phase == .history || key.phase == .named
        var outdated: [Entry] = []
        state.withLock { state in
            guard versions.relations >= state.relations else { return }
            if exchange(&state.relations, with: versions.relations) < versions.relations {
                // Nobody can ask for these again, and they would stay until they have filled the cache.
                state.entries.removeAll { old in
                    guard old.dependencies == nil, !old.isLasting else { return false }
                    outdated.append(old)
                    return true
                }
            }
            guard key.bytes <= state.bytesMax else { return }
            state.entries.insert(entry, for: key, cost: key.bytes, spareRounds: isOfShape ? 3 : 0)
            state.entries.evict(toCost: state.bytesMax)
        }
        // They are freed outside the lock.
        extendLifetime(outdated)
    }

    /// Without a key nothing is kept.
    package func analysis(_ key: Key?, at versions: Versions, _ analyze: () -> Analysis?) -> Analysis? {
        guard let key else { return analyze() }
        if case .analysis(let known)? = find(key, at: versions)?.value { return known }
        let analysis: Analysis? = analyze()
        keep(.analysis(analysis), for: key, at: versions)
        return analysis
    }

    private static func dependencies(of plan: EnginePlan) -> Dependencies? {
        // A GROUP BY may rely on a primary key, which may be dropped while the rows stay.
        guard plan.description.isCacheable, plan.parsed.text.notes.tables == nil else { return nil }
        return plan.description.datasetFacts?.dependencies
    }

    package var ledgerEntries: [LedgerEntry] {
        state.withLock { state in
            var sums: [Phase: (bytes: Int, count: Int)] = [:]
            func add(_ key: Key, _ bytes: Int) {
                sums[key.phase, default: (0, 0)].bytes += bytes
                sums[key.phase, default: (0, 0)].count += 1
            }
            state.entries.forEach(add)
            return Phase.allCases.map { phase in
                LedgerEntry(
                    .statement, name: phase.name, bytes: sums[phase]?.bytes ?? 0, entries: sums[phase]?.count ?? 0,
                    hits: state.hits[phase.rawValue])
            }
        }
    }

    package func tidy(_ database: MemoryLedger.Database) {
        state.withLock { state in
            state.bytesMax = database.textCacheBytes / 100 * KeptStatements.statementsPercent
            state.entries.evict(toCost: state.bytesMax)
        }
    }
}
