/// The datasets that the accelerator was last told of.
package struct DatasetRoster: Sendable {
    let statuses: [String: DatasetStatus]
    package let bytesByID: [String: Int]
    package let bytesByTenant: [String: Int]
    let usedBytes: Int
    let largestBytesByTenant: [String: Int]

    init(_ all: [DatasetStatus]) {
        statuses = Dictionary(all.map { ($0.id, $0) }) { $1 }
        bytesByID = statuses.mapValues(\.bytes)
        bytesByTenant = Dictionary(all.map { ($0.tenant, $0.bytes) }, uniquingKeysWith: +)
        largestBytesByTenant = Dictionary(all.map { ($0.tenant, $0.bytes) }, uniquingKeysWith: max)
        usedBytes = all.reduce(0) { $0 + $1.bytes }
    }
}
