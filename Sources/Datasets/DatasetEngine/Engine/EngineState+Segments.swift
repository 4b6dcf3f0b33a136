// Versions of an epoch may share segment files. Each file is in the record of exactly one version that is READY or
// retiring, which counts its bytes and deletes it. The flip moves it to the new version. If that one ends while an
// earlier one still has readers, the file moves back.
internal import Base
internal import Catalog
internal import ColumnStore

extension EngineState {
    var segmentCount: Int { datasets.values.reduce(0) { $0 + $1.totals.segmentCount } }

    /// The mappings that the next version of an epoch shares with the READY one. Throws if that is gone.
    func inheritedSegments(of planned: PlannedEpoch, in plan: LoadOutline) throws(LeibrixError) -> [MappedSegment] {
        guard !planned.inherited.isEmpty else { return [] }
        let base: ResidentEpoch? = plan.retired.first { $0.version.epochID == planned.slot.epochID }.flatMap {
            datasets[plan.dataset]?.epochs[$0.version]
        }
        let segments: [MappedSegment] = planned.inherited.compactMap { base?.mapping(of: $0) }
        guard segments.count == planned.inherited.count else {
            throw LeibrixError(.cancelled, "an epoch of dataset \"\(plan.dataset.name)\" went away while it loaded")
        }
        return segments
    }

    /// Called before these retiring versions are deleted.
    mutating func moveSharedFiles(from ended: [EpochVersion]) {
        let pinned: [String: [EpochVersion]] = Dictionary(
            grouping: retiring.compactMap { $1.pins > 0 ? $0 : nil }, by: \.epochID)
        for version in ended {
            for file in retiring[version]?.record.segments ?? [] {
                guard let heir = pinned[version.epochID]?.first(where: { retiring[$0]?.mapping(of: file) != nil })
                else { continue }
                retiring[version]?.record.removeSegments([file])
                retiring[heir]?.record.segments.append(file)
                retiring[heir]?.record.bytes += file.bytes
            }
        }
    }
}

extension ResidentEpoch {
    fileprivate func mapping(of file: SegmentRecord) -> MappedSegment? {
        segments.first { $0.checksum == file.checksum && $0.path.hasSuffix("/" + file.path) }
    }
}

extension EpochRecord {
    mutating func removeSegments(_ files: Set<SegmentRecord>) {
        for file in segments where files.contains(file) { bytes -= file.bytes }
        segments.removeAll(where: files.contains)
    }
}
