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

    /// A kind leaves the account's funds to the claims of those with a lower rank.
    var fundingRank: Int {
        switch self {
        case .resultRefresh, .patch: 0
        case .warmUp, .demandReport: 1
        case .storedSubquery: 2
        case .rollups: 3
        case .measurement, .check: 4
        }
    }

    /// It holds a statement's rows and must not wait long, so it counts against the pace but does not wait for that.
    var isPrepaid: Bool { lane == .check }

    /// For each owner. The owners of builds order them one at a time, and a stored subquery has one patch.
    var waitingMax: Int { isBuild || self == .patch ? .max : isPrepaid ? 16 : 64 }
}

/// All that decides when a job runs.
package struct JobTicket: Sendable {
    let kind: JobKind
    let owner: ObjectIdentifier
    let tenant: String
    /// A client waits for it, or soon would. It waits only for a thread and its lane, and is not paced.
    let isUrgent: Bool
    /// What its CPU time is charged to; nil if a client has asked for it.
    let learning: LearningItem?
    /// With an estimate it waits until the account covers that. Without one its owner asks the account.
    let estimateNanos: Int?

    package init(
        _ kind: JobKind, owner: AnyObject, tenant: String, isUrgent: Bool = false, learning: LearningItem? = nil,
        estimateNanos: Int? = nil
    ) {
        (self.kind, self.owner, self.tenant, self.isUrgent) = (kind, ObjectIdentifier(owner), tenant, isUrgent)
        (self.learning, self.estimateNanos) = (learning, estimateNanos)
    }

    func sharesLane(with other: JobTicket) -> Bool { owner == other.owner && kind.lane == other.kind.lane }
}

/// The state and the limits of one database at one moment.
package struct DatabaseLoad: Sendable {
    package let tenant: String
    package var hasStatements: Bool = false
    package var isMemoryShort: Bool = false
    package let memoryBytes: Int
    /// Its part of the pace of the tenant's background work.
    package let cpuNanosPerSecond: Int

    package init(tenant: String, memoryBytes: Int, cpuNanosPerSecond: Int) {
        (self.tenant, self.memoryBytes, self.cpuNanosPerSecond) = (tenant, memoryBytes, cpuNanosPerSecond)
    }
}
