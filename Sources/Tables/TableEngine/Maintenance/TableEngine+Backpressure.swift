// Bulk writers can fill the tables' memory faster than the maintenance moves rows to files. They wait for it after their
// commit, because a running transaction keeps replaced row groups from being freed.
internal import Platform
internal import Synchronization

extension TableEngine {
    /// Returns when half of the memory is free, or the maintenance has had time to free what it can.
    func waitForMaintenance() async {
        guard let most = memory.bytesMax, timers.isRunning(.maintenance) else { return }
        let lastRound: Int = maintenanceRounds.load(ordering: .relaxed) + TableEngineLimits.backpressureRounds
        for _ in 0..<TableEngineLimits.backpressureMSMax / TableEngineLimits.backpressurePollMS {
            guard memory.used > most / 2, maintenanceRounds.load(ordering: .relaxed) < lastRound else { return }
            timers.noteWork()
            await TableLog.pause(milliseconds: TableEngineLimits.backpressurePollMS)
        }
    }
}
