internal import Base
internal import ColumnStore
internal import Columnar
internal import DuckDBKit
internal import Platform

/// The plan of a subquery that runs over few rows of its inputs: those of a sample, or of a patch.
struct PatchPlan {
    let patcher: Patcher
    /// nil if only changes that the subquery does not read leave its rows valid.
    let keyName: String?
    private let query: any SampleQuery

    init?(_ patcher: Patcher, _ statement: any SampleStatement, _ admission: AggregateAdmission) throws(LeibrixError) {
        let (query, facts) = try statement.prepare(on: patcher.connection, admission: admission)
        guard facts.isExtracted, facts.volatility == .immutable, let key = query.keep(for: patcher) else { return nil }
        (self.patcher, self.query, keyName) = (patcher, query, key.isEmpty ? nil : key)
    }

    /// nil for small inputs, and if a sample fails.
    func estimateBuild(on builder: Connection, bytesMax: Int) -> BuildEstimate? {
        func sample(_ share: Double) -> BuildEstimate.Sample? {
            patcher.withSample(share: share, for: builder) { taken in
                let began: Int = CPUClock.threadNanos()
                guard var packer = try? run(bytesMax: bytesMax) else { return nil }
                _ = packer.finish()
                return BuildEstimate.Sample(share: taken, nanos: CPUClock.threadNanos() - began, bytes: packer.bytes)
            }
        }
        guard let small = sample(StoredLimits.sampledShare / 4), let large = sample(StoredLimits.sampledShare)
        else { return nil }
        return BuildEstimate(small, large, hasKey: keyName != nil)
    }

    func run(bytesMax: Int) throws(LeibrixError) -> RowPacker {
        defer {
            patcher.connection.endQuery()
            query.settle()
        }
        let damageBefore = MappedFile.damageCount
        patcher.connection.revive()
        var result: QueryResult = try query.execute()
        var packer: RowPacker = try RowPacker(result.columns)
        while let batch = try result.next() {
            try packer.append(batch)
            guard packer.bytes <= bytesMax else {
                throw LeibrixError(.limitExceeded, "a patch outgrew the stored rows")
            }
        }
        guard !patcher.connection.hasReadClock, MappedFile.damageCount == damageBefore else {
            throw LeibrixError(.notSupported, "the rows of a patch do not follow from its inputs")
        }
        return packer
    }
}
