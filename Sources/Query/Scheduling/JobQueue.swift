// Decides which background jobs run. It has no threads and no clock: the caller reports the time, the load and the
// CPU time of jobs, and starts those that it is given.
//
// Whether a job is affordable is for its tenant's `LearningAccount` to say. The queue paces those that are: while no
// statement runs, they start at once. Otherwise each tenant has a balance of CPU time, which accrues at a fixed rate.
// Its jobs start, and its builds go on, only while that balance is positive. So they take a bounded share of a server
// that is never idle, and always get that share.
//
// The server may also pause all jobs of this process that no client waits for, in favour of other tenants.

struct JobQueue<Job: AnyObject & Sendable>: Sendable {
    struct Entry: Sendable {
        let job: Job
        let ticket: JobTicket
        let queuedAt: UInt64
        var chargedNanos: Int = 0
        /// Set while it waits for funds, to start or to go on.
        var unfundedSince: UInt64?

        var isFunded: Bool { unfundedSince == nil }
    }

    private(set) var waiting: [Entry] = []
    private(set) var running: [Entry] = []
    /// The machine's budget for background work is spent, or it is another process's turn.
    var isMachineBusy: Bool = false
    private var loads: [DatabaseLoad] = []
    private var isBusy: Bool = false
    private var idleAt: UInt64 = 0
    /// By tenant. One that is missing has the greatest balance.
    private var balances: [String: Int] = [:]
    private var now: UInt64 = 0

    func hasRoom(for ticket: JobTicket) -> Bool {
        waiting.count { $0.ticket.owner == ticket.owner && $0.ticket.kind == ticket.kind } < ticket.kind.waitingMax
    }

    /// Returns false if too many such jobs are waiting.
    mutating func add(_ job: Job, _ ticket: JobTicket, at time: UInt64) -> Bool {
        guard hasRoom(for: ticket) else { return false }
        waiting.append(Entry(job: job, ticket: ticket, queuedAt: time))
        return true
    }

    mutating func removeWaiting(where isRemoved: (Entry) -> Bool) -> [Job] {
        defer { waiting.removeAll(where: isRemoved) }
        return waiting.filter(isRemoved).map(\.job)
    }

    mutating func advance(to time: UInt64, loads: [DatabaseLoad]) {
        let seconds: Double = Double(time - min(now, time)) / 1e9
        (now, self.loads, isBusy) = (time, loads, loads.contains(where: \.hasStatements))
        if !isBusy { idleAt = time }
        for (tenant, balance) in balances {
            let rate: Double = Double(rate(of: tenant))
            let grown: Double = Double(balance) + rate * seconds
            balances[tenant] = grown < rate * Double(SchedulingLimits.savedSecondsMax) ? Int(grown) : nil
        }
    }

    /// `totalNanos` is the CPU time of a running job since its start.
    mutating func charge(_ job: Job, totalNanos: Int) {
        guard let index = running.firstIndex(where: { $0.job === job }) else { return }
        let nanos: Int = totalNanos - exchange(&running[index].chargedNanos, with: totalNanos)
        let ticket: JobTicket = running[index].ticket
        guard isBusy, !ticket.isUrgent else { return }
        let rate: Int = rate(of: ticket.tenant)
        let balance: Int = balances[ticket.tenant] ?? rate * SchedulingLimits.savedSecondsMax
        balances[ticket.tenant] = max(balance - nanos, -rate * SchedulingLimits.owedSecondsMax)
    }

    /// Asks of each job whether it lacks funds. Returns those that have for too long, or are one paused build too many.
    /// The caller stops them, and a stopped job lacks no funds.
    mutating func fund(waiting cannotStart: (Job) -> Bool, running cannotGoOn: (Job) -> Bool) -> [Job] {
        for index in waiting.indices {
            waiting[index].unfundedSince = cannotStart(waiting[index].job) ? waiting[index].unfundedSince ?? now : nil
        }
        for index in running.indices {
            running[index].unfundedSince = cannotGoOn(running[index].job) ? running[index].unfundedSince ?? now : nil
        }
        let surplus: ArraySlice<Entry> = running.filter { !$0.isFunded }.dropFirst(AccountLimits.pausedBuildsMax)
        let expired: [Entry] = (waiting + running).filter { entry in
            entry.unfundedSince.map { now >= $0 + AccountLimits.unfundedNanosMax } ?? false
        }
        return (expired + surplus).map(\.job)
    }

    /// The next job to start, if any may. `ended` must follow.
    mutating func startNext() -> Job? {
        let ready: [Int] = waiting.indices.filter { hasThread(for: waiting[$0].ticket) && isDue(waiting[$0]) }
        guard let first = ready.min(by: { rank(ofWaiting: $0) < rank(ofWaiting: $1) }) else { return nil }
        running.append(waiting.remove(at: first))
        return running.last?.job
    }

    mutating func ended(_ job: Job) { running.removeAll { $0.job === job } }

    /// Whether a running job is to wait at its next step. It hurries if an urgent job needs its lane.
    func mustPause(_ ticket: JobTicket) -> Bool {
        !ticket.isUrgent && (isOverBudget(ticket) || isMachineBusy && !ticket.kind.isPrepaid)
            && !waiting.contains { $0.ticket.isUrgent && $0.ticket.sharesLane(with: ticket) }
    }

    /// Whether a job that starts now has the priority of statements. Where they saturate the processors, a thread of
    /// low priority gets a few percent of one. Checks would then queue until their datasets are replaced, and a build
    /// would not get its budget.
    func runsPromptly(_ ticket: JobTicket) -> Bool {
        ticket.isUrgent || ticket.kind.isPrepaid
            || ticket.kind == .storedSubquery && now >= idleAt + SchedulingLimits.saturatedNanos
    }

    /// The working memory of all of a tenant's databases.
    func memoryBytes(of tenant: String) -> Int {
        sum(\.memoryBytes, of: tenant) ?? loads.map(\.memoryBytes).max() ?? SchedulingLimits.defaultMemoryBytes
    }

    private func rate(of tenant: String) -> Int {
        sum(\.cpuNanosPerSecond, of: tenant) ?? SchedulingLimits.defaultNanosPerSecond
    }

    private func sum(_ part: (DatabaseLoad) -> Int, of tenant: String) -> Int? {
        let parts: [Int] = loads.filter { $0.tenant == tenant }.map(part)
        return parts.isEmpty ? nil : Int(clamping: parts.reduce(Int128(0)) { $0 + Int128($1) })
    }

    private func isOverBudget(_ ticket: JobTicket) -> Bool {
        isBusy && !ticket.kind.isPrepaid && balances[ticket.tenant, default: .max] <= 0
    }

    private func hasThread(for ticket: JobTicket) -> Bool {
        // A build that waits for its tenant's funds must not hold up other jobs.
        let active: [JobTicket] = running.filter(\.isFunded).map(\.ticket)
        guard active.count < SchedulingLimits.threads, !running.contains(where: { $0.ticket.sharesLane(with: ticket) })
        else { return false }
        if ticket.isUrgent { return true }
        let others: [JobTicket] = active.filter { !$0.isUrgent }
        return others.count < SchedulingLimits.threads - 1
            && (!ticket.kind.isBuild || others.count(where: \.kind.isBuild) < SchedulingLimits.buildsMax)
    }

    private func isOverdue(_ entry: Entry) -> Bool { now >= entry.queuedAt + SchedulingLimits.overdueNanos }

    private func isDue(_ entry: Entry) -> Bool {
        let ticket: JobTicket = entry.ticket
        if ticket.isUrgent { return true }
        if isMachineBusy || !entry.isFunded { return false }
        if !isOverdue(entry), loads.contains(where: { $0.tenant == ticket.tenant && $0.isMemoryShort }) { return false }
        // A worker of DuckDB's that takes a background task is lost to clients until that ends.
        let dueAt: UInt64 = min(
            entry.queuedAt + SchedulingLimits.idleWaitNanos, idleAt + SchedulingLimits.saturatedNanos)
        return !isBusy || now >= dueAt && !isOverBudget(ticket)
    }

    /// Urgent jobs go first, then overdue ones by their age, and then the others by their priority.
    private func rank(ofWaiting index: Int) -> (group: Int, kind: JobKind, arrival: Int) {
        let entry: Entry = waiting[index]
        if entry.ticket.isUrgent { return (0, entry.ticket.kind, index) }
        return isOverdue(entry) ? (1, .resultRefresh, index) : (2, entry.ticket.kind, index)
    }
}
