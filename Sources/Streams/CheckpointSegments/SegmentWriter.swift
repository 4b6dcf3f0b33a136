// Writes the segments of one checkpoint. Each is compared with what the previous checkpoint has under its name, read
// back from the disk, and is then kept, patched or written whole. What cannot be read back is written whole, which
// repairs it.
package import Base
package import Platform

package struct SegmentWriter {
    private let number: Int
    private let disk: any Disk
    private let path: SegmentPath
    private let previous: SegmentIndex
    /// The previous segments that are worth keeping where they are, by part and key.
    private var reusable: [[String]: StoredSegment] = [:]
    private var reader: SegmentReader
    private var index = SegmentIndex()
    private var open: (path: String, file: any DiskFile, size: Int)?
    private var writtenBytes = 0

    /// Without `previous` everything is written. Parts that share a file must follow each other.
    package init(checkpoint number: Int, previous: SegmentIndex?, disk: any Disk, path: @escaping SegmentPath) {
        (self.number, self.disk, self.path) = (number, disk, path)
        self.previous = previous ?? SegmentIndex()
        reader = SegmentReader(path)
        guard let previous else { return }
        let retainedMax = previous.fullBytes * SegmentLimits.retainedFactorMax + SegmentLimits.retainedBytesFree
        guard previous.written.values.reduce(0, +) <= retainedMax else { return }
        for segment in previous.segments { reusable[[segment.part, segment.key]] = segment }
    }

    /// Whether `keep` will take this segment.
    package func canKeep(_ part: String, _ key: String) -> Bool { reusable[[part, key]] != nil }

    /// Takes over a segment that the caller knows to be unchanged. False if it must be added instead.
    package mutating func keep(_ part: String, _ key: String) -> Bool {
        guard let old = reusable[[part, key]] else { return false }
        index.segments.append(old)
        return true
    }

    /// Adds the next segment. An empty one is left out.
    package mutating func add(_ part: String, _ key: String, _ bytes: [UInt8]) throws(LeibrixError) {
        if bytes.isEmpty { return }
        let checksum = StoredSegment.checksum(bytes)
        if var old = reusable[[part, key]] {
            if old.length == bytes.count, old.checksum == checksum, (try? reader.read(old)) == bytes {
                return index.segments.append(old)
            }
            if let patch = patch(from: old, to: bytes) {
                old.patches.append(try write(patch, part))
                (old.length, old.checksum) = (bytes.count, checksum)
                return index.segments.append(old)
            }
        }
        let base = try write(bytes, part)
        index.segments.append(StoredSegment(part: part, key: key, base: base, length: bytes.count, checksum: checksum))
    }

    /// Syncs the files, but not their directories.
    package mutating func finish() throws(LeibrixError) -> SegmentIndex {
        try open?.file.sync()
        for checkpoint in index.checkpoints { index.written[checkpoint] = previous.written[checkpoint] }
        index.written[number] = writtenBytes
        return index
    }

    private mutating func patch(from old: StoredSegment, to bytes: [UInt8]) -> [UInt8]? {
        guard old.patches.count < SegmentLimits.patchesMax,
            bytes.count >= SegmentLimits.patchedBytesMin, bytes.count <= old.length * 2
        else { return nil }
        let room = bytes.count / 2 - old.patches.reduce(0) { $0 + $1.count }
        guard room > 0, let before = try? reader.read(old) else { return nil }
        return BytePatch.make(from: before, to: bytes, bytesMax: min(room, bytes.count / SegmentLimits.patchDivisor))
    }

    private mutating func write(_ bytes: [UInt8], _ part: String) throws(LeibrixError) -> StoredSegment.Extent {
        let name = path(number, part)
        if open?.path != name {
            try open?.file.sync()
            open = (name, try disk.openFile(name, .create), 0)
        }
        let offset = open?.size ?? 0
        try unsafe open?.file.write(bytes.span.bytes, at: offset)
        open?.size += bytes.count
        writtenBytes += bytes.count
        return StoredSegment.Extent(checkpoint: number, offset: offset, count: bytes.count)
    }
}
