package import Columnar
package import QueryChecks

/// A statement from which a database learns again after a restart. It names no derived data, whose keys last for one
/// process only: planning it finds them.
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
    /// The runs since it last read stored rows. It is not saved.
    var missedRuns: Int = 0

    var benefit: Int { nanos * runs }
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
    static let recipesMax: Int = 128
    static let idleSecondsMax: Int = 7 * 86_400
    /// Of the recipes in a file, and of a file that is read.
    static let savedBytesMax: Int = 2 << 20
    static let fileBytesMax: Int = 16 << 20
}
