internal import Base
internal import Glibc
internal import Platform

/// Enforces the quotas of this process's children: with a cgroup each where the server's own cgroup is writable,
/// otherwise with affinity and priorities. Every call may block briefly.
public final class ResourceGovernor: Sendable {
    private struct Member {
        let name: String
        let process: Int32
        let group: Cgroup?
        var quota: ResourceQuota
        var applied: (quota: ResourceQuota, placement: ProcessorPlan.Placement)?
        var memoryLimit: Int?
        var isDemoted = false
        var givesWay = false
    }

    private struct State {
        var parent: Cgroup?
        var isPrepared = false
        var members: [Member] = []
        var shared: [Int32]
    }

    /// Protects reserved processors from other programs, and from other tenants once every processor is reserved.
    private static let dedicatedWeight = 20
    private static let demotionSteps: Int32 = 10
    /// For a process that gives way to quiet ones. Without a cgroup its statements stay just above background work.
    private static let givingWayWeightPercent: Int = 10
    private static let givingWaySteps: Int32 = 7
    /// Longer than the kernel's default, so that any other thread that wakes up preempts it.
    private static let givingWaySliceNanos: UInt64 = 10_000_000
    private static let exitWaitMS = 2_000

    private let processors = ProcessTree(getpid()).processors
    private let capacity: Int
    private let state: Lock<State>

    /// - Parameters:
    ///   - own: this process's cgroup, below which all others are made; nil makes none.
    ///   - capacity: the processors' worth of time that this process may use.
    public init(below own: Cgroup?, capacity: Int) {
        self.capacity = capacity
        state = Lock(State(parent: own, shared: processors))
    }

    /// Call before the process starts children of its own.
    public func add(_ name: String, process: Int32, _ quota: ResourceQuota) {
        state.withLock { state in
            var group: Cgroup?
            do throws(LeibrixError) {
                group = try parent(&state)?.makeChild(String(process))
                try group?.add(process)
            } catch {
                Log.warning("quota.cgroup", .text("tenant", name), .text("error", error.message))
                group?.remove()
                (group, state.parent) = (nil, nil)
            }
            state.members.append(Member(name: name, process: process, group: group, quota: quota))
            apply(&state)
        }
    }

    public func update(_ name: String, _ quota: ResourceQuota) {
        state.withLock { state in
            guard let index = state.members.lastIndex(where: { $0.name == name }) else { return }
            state.members[index].quota = quota
            apply(&state)
        }
    }

    /// For a process that has ended. Waits for its children to follow it.
    public func remove(process: Int32) {
        if let group = group(of: process) {
            for _ in 0..<Self.exitWaitMS / 5 where !group.isEmpty { Pause.milliseconds(5) }
            group.remove()
        }
        state.withLock { state in
            state.members.removeAll { $0.process == process }
            apply(&state)
        }
    }

    /// Whether its children have cgroups.
    package var usesCgroups: Bool { state.withLock { $0.members.contains { $0.group != nil } } }

    /// Lowers the share of the processors that a child or this process gets, or restores it. A tenant with reserved
    /// processors keeps its own. Threads that start later are covered only by the next call.
    package func setGivesWay(_ givesWay: Bool, process: Int32) {
        state.withLock { state in
            let index: Int? = state.members.firstIndex { $0.process == process }
            guard index != nil || process == getpid() else { return }
            let member: Member? = index.map { state.members[$0] }
            let givesWay: Bool = givesWay && member?.quota.cpuReserved ?? 0 == 0
            ProcessTree(process).deferStatements(
                steps: givesWay && member?.group == nil ? Self.givingWaySteps : 0,
                sliceNanos: givesWay ? Self.givingWaySliceNanos : 0)
            guard let index, let member, member.givesWay != givesWay else { return }
            state.members[index].givesWay = givesWay
            if let placement = member.applied?.placement { applyWeight(placement, to: state.members[index]) }
        }
    }

    public func hasRunOutOfMemory(process: Int32) -> Bool { group(of: process)?.hasRunOutOfMemory ?? false }

    /// What is in force. Processors and memory are nil while the member has no process.
    public func status(of name: String) -> (mechanism: String, processors: [Int32]?, memoryBytes: Int?) {
        state.withLock { state in
            let member = state.members.last { $0.name == name }
            let group = if let member { member.group } else { parent(&state) }
            let mechanism = group.map { $0.isUnified ? "cgroup2" : "cgroup1" } ?? "affinity"
            return (mechanism, member?.applied?.placement.processors, member?.memoryLimit)
        }
    }

    private func group(of process: Int32) -> Cgroup? {
        state.withLock { $0.members.first { $0.process == process }?.group }
    }

    /// Prepared on first use, so that a server without tenants leaves its cgroup alone.
    private func parent(_ state: inout State) -> Cgroup? {
        guard !state.isPrepared else { return state.parent }
        state.isPrepared = true
        do throws(LeibrixError) { try state.parent?.prepareForChildren() } catch {
            Log.info("quota.no-cgroup", .text("reason", error.message))
            state.parent = nil
        }
        return state.parent
    }

    private func apply(_ state: inout State) {
        let quotas = state.members.map { (name: $0.name, quota: $0.quota) }
        let plan = ProcessorPlan(quotas, processors: processors, capsByAffinity: state.parent == nil)
        if plan.shared != state.shared {
            ProcessTree(getpid(), excluding: Set(state.members.map(\.process))).restrict(to: plan.shared)
            state.shared = plan.shared
        }
        let isFullyReserved = quotas.reduce(0) { $0 + $1.quota.cpuReserved } >= processors.count
        for (index, member) in state.members.enumerated() {
            guard let placement = plan.placements[member.name] else { continue }
            if isFullyReserved, member.group == nil, !placement.isDedicated, !member.isDemoted {
                ProcessTree(member.process).lowerPriority(by: Self.demotionSteps)
                state.members[index].isDemoted = true
            }
            if let applied = member.applied, applied == (member.quota, placement) { continue }
            apply(placement, to: &state.members[index])
        }
    }

    private func apply(_ placement: ProcessorPlan.Placement, to member: inout Member) {
        ProcessTree(member.process).restrict(to: placement.processors)
        member.applied = (member.quota, placement)
        guard let group = member.group else { return }
        // No throttling where the processors themselves are the ceiling.
        let ceiling = member.quota.cpu.flatMap { $0 < min(placement.processors.count, capacity) ? $0 : nil }
        let weight = placement.isDedicated ? Self.dedicatedWeight : 1
        do throws(LeibrixError) {
            try group.limit(cpu: ceiling, weight: weight, memoryBytes: member.quota.memoryBytes)
            member.memoryLimit = member.quota.memoryBytes
        } catch { Log.warning("quota.limit", .text("tenant", member.name), .text("error", error.message)) }
        if member.givesWay { applyWeight(placement, to: member) }
    }

    private func applyWeight(_ placement: ProcessorPlan.Placement, to member: Member) {
        let shared: Int = member.givesWay ? Self.givingWayWeightPercent : 100
        try? member.group?.setWeight(percent: placement.isDedicated ? Self.dedicatedWeight * 100 : shared)
    }
}
