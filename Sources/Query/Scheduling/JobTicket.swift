/// The kinds of background work, in the order of their priority.
package enum JobKind: Sendable, Comparable, CaseIterable {
    case resultRefresh
    /// It brings a stored subquery up to its inputs, whose earlier versions are held until then.
    case patch
    case warmUp
    /// It compares a costly shape with its plain plan.
    case measurement
    case check
    case storedSubquery
    case rollups
    /// It plans a statement that ran plain, to learn what acceleration would need.
    case demandReport

    /// An owner's jobs of one lane run one at a time.
    var lane: JobKind {
        switch self {
        case .measurement: .check
        case .demandReport: .warmUp
        default: self
        }
    }

    var isBuild: Bool { self == .storedSubquery || self == .rollups }

    /// `rerun_cpu` has admitted it already, so it counts against the budget but does not wait for it.
    var isPrepaid: Bool { lane == .check }

    /// For each owner. The owners of builds order them one at a time, and a stored subquery has one patch.
    var waitingMax: Int { isBuild || self == .patch ? .max : isPrepaid ? 16 : 64 }
}

/// All that decides when a job runs.
package struct JobTicket: Sendable {
    let kind: JobKind
    let owner: ObjectIdentifier
    let tenant: String
    /// A client waits for it, or soon would. It waits only for a thread and its lane, and is outside the budget.
    let isUrgent: Bool

    package init(_ kind: JobKind, owner: AnyObject, tenant: String, isUrgent: Bool = false) {
        (self.kind, self.owner, self.tenant, self.isUrgent) = (kind, ObjectIdentifier(owner), tenant, isUrgent)
    }

    func sharesLane(with other: JobTicket) -> Bool { owner == other.owner && kind.lane == other.kind.lane }
}

/// The state and the limits of one database at one moment.
package struct DatabaseLoad: Sendable {
    package let tenant: String
    package var hasStatements: Bool = false
    package var isMemoryShort: Bool = false
    package let memoryBytes: Int
    /// Its part of the tenant's budget.
    package let cpuNanosPerSecond: Int

    package init(tenant: String, memoryBytes: Int, cpuNanosPerSecond: Int) {
        (self.tenant, self.memoryBytes, self.cpuNanosPerSecond) = (tenant, memoryBytes, cpuNanosPerSecond)
    }
}
