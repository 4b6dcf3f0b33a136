package import Base
internal import Platform

/// The file in which a checkpoint wrote segments of a part. Parts may share one.
package typealias SegmentPath = (_ checkpoint: Int, _ part: String) -> String

/// Reads segments from the machine's disk.
package struct SegmentReader {
    private let path: SegmentPath
    private var files: [String: any DiskFile] = [:]
    private var spare: [UInt8] = []

    package init(_ path: @escaping SegmentPath) { self.path = path }

    /// A segment with its patches applied. Throws `streamCheckpointCorrupt` unless its checksum holds, and `io`.
    package mutating func read(_ segment: StoredSegment) throws(LeibrixError) -> [UInt8] {
        var bytes = try read(segment.base, of: segment)
        for extent in segment.patches {
            let patch = try read(extent, of: segment)
            guard BytePatch.apply(patch, to: &bytes, spare: &spare, bytesMax: bytes.count * 2 + patch.count) else {
                throw Self.damaged(segment)
            }
        }
        guard bytes.count == segment.length, StoredSegment.checksum(bytes) == segment.checksum else {
            throw Self.damaged(segment)
        }
        return bytes
    }

    /// The state of every part.
    package mutating func readParts(_ index: SegmentIndex) throws(LeibrixError) -> [String: [UInt8]] {
        var lengths: [String: Int] = [:]
        for segment in index.segments { lengths[segment.part, default: 0] += segment.length }
        var parts: [String: [UInt8]] = [:]
        for segment in index.segments {
            let bytes = try read(segment)
            parts[segment.part, default: []].reserveCapacity(lengths[segment.part] ?? 0)
            parts[segment.part, default: []] += bytes
        }
        return parts
    }

    private mutating func read(_ extent: StoredSegment.Extent, of segment: StoredSegment) throws(LeibrixError)
        -> [UInt8]
    {
        let name = path(extent.checkpoint, segment.part)
        if files[name] == nil {
            if files.count >= SegmentLimits.openFilesMax { files = [:] }
            files[name] = try LinuxDisk().openFile(name, .read)
        }
        guard let bytes = try files[name]?.read(extent.count, at: extent.offset), bytes.count == extent.count else {
            throw Self.damaged(segment)
        }
        return bytes
    }

    private static func damaged(_ segment: StoredSegment) -> LeibrixError {
        LeibrixError(
            .streamCheckpointCorrupt, "a checkpoint is damaged", detail: "part \(segment.part)",
            hint: "Restore an older one, and look after the disk.")
    }
}
