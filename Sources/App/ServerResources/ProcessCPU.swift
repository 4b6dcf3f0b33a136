internal import Glibc
internal import Platform
internal import ResourceControl

/// The CPU time of this process and its loaders, without that of tenants' processes.
package final class ProcessCPU: Sendable {
    private let quotas: QuotaSource
    /// By process: as of the last call, and the total of those that have ended.
    private let seen = Lock<(running: [Int32: Int], endedNanos: Int)>(([:], 0))

    package init(_ quotas: QuotaSource) { self.quotas = quotas }

    package var nanos: Int {
        guard case .own(let resources) = quotas else { return ProcessTree(getpid()).processorMilliseconds * 1_000_000 }
        // The kernel's total of ended children would include tenants' processes, so the server follows its loaders.
        let processes: [Int32] = ProcessTree(getpid(), excluding: resources.share.processes).processes
        var running: [Int32: Int] = [getpid(): Clock.processCPUNanos()]
        for process in processes.dropFirst() { running[process] = Clock.cpuNanos(ofProcess: process) }
        return seen.withLock { [running] seen in
            seen.endedNanos += seen.running.filter { running[$0.key] == nil }.values.reduce(0, +)
            seen.running = running
            return running.values.reduce(seen.endedNanos, +)
        }
    }
}
