// The engine's side of a loader: a process of its own, or a thread of this one where the program that embeds the engine is another.
internal import Base
internal import Catalog
internal import Confinement
internal import Platform
internal import ProcessLink
internal import Synchronization

final class LoaderWorker: Sendable {
    private enum Place {
        case process(ChildProcess)
        case thread(LoaderService, BlockingPool)
    }

    let tenant: String
    /// What the tenant's catalogs were when it began.
    let generation: Int
    /// What the tenant could reach when it began.
    private let access: SourceAccess?
    let sentEpochs: Lock<SentEpochs> = Lock(SentEpochs())
    private let link: MessageLink
    private let place: Place
    private let configuration: DatasetEngineConfiguration
    /// How long its source had been silent when it was ended for that; otherwise 0.
    private let silenceMS = Atomic(0)
    private let wasStoppedForMemory = Atomic<Bool>(false)
    private let wasInterrupted: Atomic<Bool> = Atomic(false)
    private let wasThrottled: Atomic<Bool> = Atomic(false)
    private let requestCount = Atomic<Int>(0)
    /// When it last had done anything, by its processor time.
    private let seen = Lock<(atMS: Int64, ticks: Int)?>(nil)
    private let earlyHeapBytes: Atomic<Int> = Atomic(0)

    init(tenant: String, generation: Int, _ configuration: DatasetEngineConfiguration) throws(LeibrixError) {
        self.tenant = tenant
        self.generation = generation
        self.configuration = configuration
        access = configuration.access(tenant)
        if let program = configuration.loaderProgram {
            let child = try ChildProcess(program, ["loader"], environment: configuration.loaderEnvironment(of: tenant))
            place = .process(child)
            link = child.link
            try link.send(LoaderMain.opening(configuration, tenant: tenant))
        } else {
            let (near, far) = try MessageLink.pair()
            let service = LoaderService(far, configuration)
            let pool = BlockingPool(name: "loader", threads: 1)
            pool.start { service.run() }
            place = .thread(service, pool)
            link = near
        }
    }

    deinit { interrupt() }

    /// Counts a finished request, and returns whether it may take another.
    func countRequest() -> Bool {
        let count: Int = requestCount.add(1, ordering: .relaxed).newValue
        guard count % DatasetLimits.loaderSampleRequests == 0, let bytes = processID.flatMap(Self.heapBytes) else {
            return count < DatasetLimits.loaderRequestsMax
        }
        if count == DatasetLimits.loaderSampleRequests { earlyHeapBytes.store(bytes, ordering: .relaxed) }
        let early: Int = earlyHeapBytes.load(ordering: .relaxed)
        return count < DatasetLimits.loaderRequestsMax
            && bytes <= early + max(early / 2, DatasetLimits.loaderGrowthBytes)
    }

    private static func heapBytes(_ processID: Int32) -> Int? {
        guard let bytes = try? File("/proc/\(processID)/status", .read).read(4_096, at: 0) else { return nil }
        let words: [Substring] = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
        return words.drop { $0 != "RssAnon:" }.dropFirst().first.flatMap { Int($0) }.map { $0 << 10 }
    }

    /// nil on a thread of this process.
    var processID: Int32? {
        if case .process(let child) = place { return child.processID }
        return nil
    }

    func send(_ message: JSON) throws(LeibrixError) {
        do throws(LeibrixError) { try link.send(message) } catch { throw ended() }
    }

    /// The next message. Throws the error that it is, and `sourceUnavailable` when the loader ended.
    func receive() throws(LeibrixError) -> JSON {
        while let message = try link.receive() {
            if let error = message["error"] { throw LeibrixError(message: error) }
            if message["throttled"]?.bool == true {
                wasThrottled.store(true, ordering: .relaxed)
                continue
            }
            guard let catalog = message["check_catalog"].flatMap({ CatalogSpec(json: $0) }) else { return message }
            var answer: JSON = [:]
            do throws(LeibrixError) { try configuration.check(catalog) } catch { answer = ["error": error.asMessage] }
            try send(answer)
        }
        throw ended()
    }

    func ask(_ request: JSON) throws(LeibrixError) -> JSON {
        try send(request)
        return try receive()
    }

    /// Whether it has done nothing but wait for too long. A server may take its time for the first row, but not for ever.
    func isStalled(_ nowMS: Int64) -> Bool {
        guard let processID else { return false }
        return seen.withLock { seen in
            if let seen, nowMS - seen.atMS < DatasetLimits.stallMS / 10 { return false }
            let ticks = Self.ticks(processID)
            guard let last = seen, ticks - last.ticks < Self.idleTicks else {
                seen = (nowMS, ticks)
                return false
            }
            return nowMS - last.atMS >= DatasetLimits.stallMS
        }
    }

    /// Threads that wait wake up now and then.
    private static let idleTicks = 20

    /// Whether it answers, for one that nobody uses.
    var isThere: Bool { (try? ask(["do": "greet"])) != nil }

    /// Processor time, in hundredths of a second.
    private static func ticks(_ processID: Int32) -> Int {
        guard let bytes = try? File("/proc/\(processID)/stat", .read).read(4_096, at: 0) else { return 0 }
        let text = String(decoding: bytes, as: UTF8.self)
        // The program's name may hold blanks; the 12th and 13th field behind it are user and system time.
        let fields = text[(text.lastIndex(of: ")") ?? text.startIndex)...].split(separator: " ")
        return fields.count > 13 ? (Int(fields[12]) ?? 0) + (Int(fields[13]) ?? 0) : 0
    }

    /// Whether it can reach something that its tenant no longer has.
    var hasWithdrawnAccess: Bool {
        guard let now = configuration.access(tenant), let directories = now.directories else { return false }
        guard let access, let before = access.addresses, let addresses = now.addresses else { return false }
        return !addresses.covers(before) || !Set(directories).isSuperset(of: access.directories ?? [])
            || access.mayUseAWSCredentials && !now.mayUseAWSCredentials
            || !Set(now.jdbcDrivers).isSuperset(of: access.jdbcDrivers)
    }

    /// Ends it because its source does not answer.
    func giveUp(afterMS: Int) {
        silenceMS.store(afterMS, ordering: .relaxed)
        interrupt()
    }

    func stopForMemory() {
        wasStoppedForMemory.store(true, ordering: .relaxed)
        interrupt()
    }

    var isInterrupted: Bool { wasInterrupted.load(ordering: .relaxed) }

    /// Whether it has waited for a throttling catalog since the last call.
    func takeThrottling() -> Bool { wasThrottled.exchange(false, ordering: .relaxed) }

    /// Ends it, whatever it does.
    func interrupt() {
        wasInterrupted.store(true, ordering: .relaxed)
        switch place {
        case .process(let child): child.end()
        case .thread(let service, _):
            link.end()
            service.interrupt()
        }
    }

    private func ended() -> LeibrixError {
        let hint = "Epochs that are READY keep serving; the source is asked again by itself, later and later."
        if wasStoppedForMemory.load(ordering: .relaxed) {
            return LeibrixError(
                .sourceUnavailable, "reading the source was stopped: the machine or container is out of memory",
                hint: "Give it more memory, lower threads, or load fewer columns. READY epochs keep serving.",
                sqlState: "53200")
        }
        if case let waitedMS = silenceMS.load(ordering: .relaxed), waitedMS > 0 {
            return LeibrixError(.sourceUnavailable, "the source did not answer within \(waitedMS / 1_000) seconds", hint: hint)
        }
        guard case .process(let child) = place else { return LeibrixError(.cancelled, "the load was ended") }
        return LeibrixError(.sourceUnavailable, "the process that read the source ended: \(child.outcome())", hint: hint)
    }
}
