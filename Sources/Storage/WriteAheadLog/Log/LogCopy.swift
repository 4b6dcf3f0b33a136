// A log made again from its records. Frames follow from a record and its position, so each lands where it was, and
// checkpoints that name positions of the original fit the copy.
package import Base
package import Platform

/// What two logs share if equal records have equal positions in them.
package struct LogShape: Hashable, Sendable {
    package let identity: LogIdentity
    package let segmentBytes: Int

    /// nil for a size that no segment has.
    package init?(identity: LogIdentity, segmentBytes: Int) {
        let block = Int(Geometry.headerBytes)
        guard (2 * block...1 << 32).contains(segmentBytes), segmentBytes % block == 0 else { return nil }
        (self.identity, self.segmentBytes) = (identity, segmentBytes)
    }

    fileprivate init(_ core: LogCore) { (identity, segmentBytes) = (core.identity, Int(core.geometry.segmentBytes)) }
}

extension WriteAheadLog {
    package var shape: LogShape { LogShape(core) }
}

/// Writes a log that nobody has open. Calls block.
package struct LogCopy {
    private static let bufferBytes = 1 << 20

    private let directory: String
    private let disk: any Disk
    private let identity: LogIdentity
    private let geometry: Geometry
    private var buffer = AppendBuffer()
    private var segments: Set<UInt64> = []
    /// Where the next record must begin.
    package private(set) var end: LSN

    package init(_ shape: LogShape, in directory: String, from start: LSN, _ disk: any Disk) throws(LeibrixError) {
        (self.directory, self.disk, identity) = (directory, disk, shape.identity)
        geometry = Geometry(segmentBytes: UInt64(shape.segmentBytes))
        end = geometry.normalized(start)
        try disk.createDirectory(directory)
    }

    /// Throws `corruptLog` for a record that does not follow the last.
    package mutating func append(_ record: LogRecord) throws(LeibrixError) {
        guard record.start == end else { throw .corruptLog("the records from \(end) to \(record.start) are missing") }
        let head = RecordHead(kind: record.kind, transaction: record.transaction, micros: record.micros)
        end = unsafe buffer.append(head, payload: record.payload.span.bytes, at: end, geometry: geometry)
        if buffer.bytes.count >= Self.bufferBytes { try flush() }
    }

    /// Makes it durable.
    package mutating func finish() throws(LeibrixError) {
        try flush()
        _ = try file(of: geometry.segment(of: end))
        for segment in segments { try file(of: segment).sync() }
        try disk.syncDirectory(directory)
    }

    private mutating func flush() throws(LeibrixError) {
        guard let first = buffer.runs.first else { return }
        buffer.seal(durable: first.start, salt: identity.salt)
        let bytes = buffer.bytes
        for run in buffer.runs {
            let file = try file(of: geometry.segment(of: run.start))
            try unsafe file.write(bytes.span.bytes.extracting(run.range), at: geometry.offset(of: run.start))
        }
        buffer.removeAll()
    }

    private mutating func file(of segment: UInt64) throws(LeibrixError) -> any DiskFile {
        let file = try disk.openFile(
            directory + "/" + Geometry.name(ofSegment: segment), segments.contains(segment) ? .write : .create)
        guard segments.insert(segment).inserted else { return file }
        let header = SegmentHeader(
            start: geometry.start(ofSegment: segment), segmentBytes: geometry.segmentBytes, identity: identity)
        try unsafe file.write(header.encoded.span.bytes, at: 0)
        // The rest is a hole.
        let last: [UInt8] = [0]
        try unsafe file.write(last.span.bytes, at: Int(geometry.segmentBytes) - 1)
        return file
    }
}
