internal import DuckDBKit
internal import Platform
internal import Scheduling

/// A rollup at one moment. It serves the epochs that it has places for, whatever its state.
struct Rollup: Sendable {
    enum State: String, Sendable {
        case building = "BUILDING"
        /// The tenant's account does not cover its next epoch.
        case paused = "PAUSED"
        case ready = "READY"
        case failed = "FAILED"
        case quarantined = "QUARANTINED"
    }

    /// One segment file, with the rows of some epochs one after the other.
    struct Part: Sendable {
        let path: String
        let snapshot: RelationSnapshot
        let bytes: Int
        let epochs: [(id: UInt64, rows: Int)]
    }

    struct Place: Sendable {
        let snapshot: RelationSnapshot
        let rows: Range<Int>
    }

    final class Usage: Sendable {
        struct Counts {
            var hits = 0
            var savedRows = 0
            var spentNanos: Int = 0
            /// What a row of the dataset took at the last check.
            var nanosPerRow = 0.0
        }

        let counts = Lock(Counts())
    }

    let name: String
    let isDeclared: Bool
    let definition: RollupDefinition
    let usage = Usage()
    var state = State.building
    var reason: String?
    /// It failed for a reason that passes, a full disk.
    var isWorthRetrying: Bool = false
    /// What building it takes for a row of the dataset; nil until that has been measured.
    var buildNanosPerRow: Double?
    private(set) var parts: [Part] = []
    /// By epoch.
    private(set) var places: [UInt64: Place] = [:]
    private(set) var rows = 0

    init(_ definition: RollupDefinition, declaredAs declared: String? = nil) {
        self.definition = definition
        isDeclared = declared != nil
        name = declared ?? "auto_" + definition.digest.prefix(8)
    }

    var bytes: Int { parts.reduce(0) { $0 + $1.bytes } }
    var isUsable: Bool { state == .ready || state == .building || state == .paused }

    /// nil if it is declared: a client has asked for that.
    func item(of dataset: String) -> LearningItem? {
        isDeclared ? nil : LearningItem(.rollup, relation: dataset, name: name)
    }

    /// Whether reading it takes less time than the scan kernels need for the rows that it stands for.
    func beatsKernels(on aggregate: EpochAggregate) -> Bool {
        let datasetRows = aggregate.slices.last?.rows.upperBound ?? 0
        return rows <= AccelerationLimits.freeRows / 2 || rows * AccelerationLimits.rollupRowCost <= datasetRows
    }

    mutating func setParts(_ parts: [Part]) {
        (self.parts, places, rows) = (parts, [:], parts.reduce(0) { $0 + $1.snapshot.rowCount })
        for part in parts {
            var start = 0
            for epoch in part.epochs {
                places[epoch.id] = Place(snapshot: part.snapshot, rows: start..<start + epoch.rows)
                start += epoch.rows
            }
        }
    }
}
