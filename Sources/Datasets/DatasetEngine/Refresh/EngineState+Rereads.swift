internal import Catalog

extension EngineState {
    /// After a load. A catalog's datasets that are reread without a known change share one budget of time. Each waits
    /// in proportion to the square root of its cost, which spends exactly that budget with the least mean staleness.
    mutating func scheduleReread(of key: TenantName, loadMS: Int64, nowMS: Int64) {
        guard let own = datasets[key] else { return }
        var sharedMS = Double(loadMS)
        for (name, other) in datasets where own.isReread && other.isReread && name != key {
            guard other.spec.refreshMS != nil, other.spec.catalog == own.spec.catalog else { continue }
            sharedMS += (Double(loadMS) * Double(other.loadMS)).squareRoot()
        }
        datasets[key]?.loadMS = loadMS
        datasets[key]?.rereadDueMS = nowMS + Int64(sharedMS) * Int64(DatasetLimits.rereadPause)
    }
}
