package import Columnar
package import QueryChecks

/// A statement from which a database learns again after a restart, or at another worker. It names no derived data,
/// whose keys last for one process only: planning it finds them.
package struct Recipe: Sendable, Equatable {
    package struct Parameter: Sendable, Hashable {
        package let value: Value
        package let type: DataType

        package init(value: Value, type: DataType) { (self.value, self.type) = (value, type) }
    }

    package struct Sample: Sendable, Hashable {
        /// As the engine gets it.
        package let sql: String
        package let parameters: [Int: Parameter]

        package init(sql: String, parameters: [Int: Parameter]) { (self.sql, self.parameters) = (sql, parameters) }
    }

    package let name: ShapeName
    /// All else that it is planned with.
    package let settings: [String: String]
    /// The last two that differed. They tell which conditions vary.
    package internal(set) var samples: [Sample] = []
    /// What executing it takes without stored subqueries.
    package internal(set) var nanos: Int = 0
    package internal(set) var runs: Int = 0
    package internal(set) var seenAtSeconds: Int = 0
    /// Of one of its last `missedRunsMax` runs.
    package internal(set) var readsStoredSubquery: Bool = false
    /// Of its last run.
    package internal(set) var readsRollup: Bool = false
    /// Of its last run. Otherwise only a tenant's home can run it.
    package internal(set) var readsOnlyDatasets: Bool = false
    /// The runs since it last read stored rows. It is not saved.
    var missedRuns: Int = 0

    /// Another worker is sent a recipe again when this changes: rarely, once it has earned all that it can.
    package struct Stamp: Sendable, Equatable {
        fileprivate let reads: [Bool]
        fileprivate let doublings: Int
        fileprivate let period: Int
    }

    var benefit: Int { nanos * runs }

    package var stamp: Stamp {
        Stamp(
            reads: [readsStoredSubquery, readsRollup, readsOnlyDatasets], doublings: runs.leadingZeroBitCount,
            period: seenAtSeconds / RecipeLimits.resendSeconds)
    }

    func isWorthKeeping(at now: Int) -> Bool {
        (runs > 1 || readsStoredSubquery) && now - seenAtSeconds < RecipeLimits.idleSecondsMax
    }
}

package enum RecipeLimits {
    /// A quicker statement has nothing to learn.
    package static let nanosMin: Int = 5_000_000
    /// Of a statement with its parameters.
    package static let sampleBytesMax: Int = 64 << 10
    static let nanosMax: Int = 3_600_000_000_000
    static let runsMax: Int = 1_000
    /// Stored rows are missed while they are rebuilt, under SERIALIZABLE, and for a literal that they lack.
    static let missedRunsMax: Int = 8
    package static let recipesMax: Int = 128
    static let idleSecondsMax: Int = 7 * 86_400
    static let resendSeconds: Int = 600
    /// Of the recipes in a file or a message, and of a file that is read.
    static let savedBytesMax: Int = 2 << 20
    static let fileBytesMax: Int = 16 << 20
}
