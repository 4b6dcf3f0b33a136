// Tells a worker that hangs from one that works on a long statement, sooner than its lease can. The probe goes to the
// process that serves the tenant, over a link of its own.
internal import Base
internal import ClusterStore
internal import Coordination
internal import Reactor

struct WorkerProbe: Sendable {
    let directory: GatewayDirectory
    let tls: TLSClientContext?
    let loop: EventLoop
    let worker: String
    let tenant: String

    /// After a failure the worker is avoided until it answers again.
    func responds() async -> Bool {
        if directory.hasRespondedLately(worker, tenant: tenant) { return true }
        if await ping() { return true }
        avoidWhileSilent()
        return false
    }

    func avoidWhileSilent() {
        guard directory.suspect(worker) else { return }
        Task(executorPreference: loop) {
            while directory.view.map.workers[worker] != nil, await !ping() {
                await loop.sleep(nanos: GatewayLimits.pauseNanos)
            }
            directory.clearSuspicion(of: worker)
        }
    }

    /// Only silence or a broken link counts as a failure: a worker that sends an error is alive.
    private func ping() async -> Bool {
        let (view, deadline) = (directory.view, loop.nowNanos &+ GatewayLimits.probeNanos)
        guard let report = view.map.workers[worker] else { return false }
        do throws(LeibrixError) {
            let link = try await Link.open(
                report, ["kind": "ping", "tenant": .string(tenant)], secret: view.secret ?? "", tls: tls, on: loop,
                deadline: deadline)
            defer { link.socket.close() }
            try await link.answer(deadline)
        } catch {
            if error.code == .io { return false }
        }
        directory.responded(worker, tenant: tenant)
        return true
    }
}

extension Socket {
    /// Reads a worker's bytes. From `probeAt` on, silence is checked with the probe, and is `timedOut` if that fails.
    func read(into buffer: ByteBuffer, deadline: UInt64 = .max, probe: WorkerProbe?, probeAt: UInt64 = 0)
        async throws(LeibrixError) -> ReadResult
    {
        guard let probe else { return try await read(into: buffer, max: GatewayLimits.readBytes, deadline: deadline) }
        var isSilent = false
        while true {
            // The answer may have come while a probe failed.
            let next = isSilent ? loop.nowNanos : max(probeAt, loop.nowNanos &+ GatewayLimits.silenceNanos)
            let result = try await read(into: buffer, max: GatewayLimits.readBytes, deadline: min(deadline, next))
            guard case .timedOut = result, !isSilent, loop.nowNanos < deadline else { return result }
            isSilent = await !probe.responds()
        }
    }
}
