// A cache in one file of a fixed size, with its index in the file too, so that it takes no memory per key.
//
//   index   a quarter of the file: buckets of 8 slots, newest first
//   slot    4 words: the key's 128-bit hash · the value's position · its length
//   ring    the rest: values, one after another. Positions only grow, and are taken modulo the ring's size.
//
// A value is gone once the ring has wrapped over it or its bucket has had 8 newer keys. The file has no name, so
// nothing of it outlives the process, and neither do the hashes' seeds.
package import Base
internal import Platform

/// Used by one thread at a time.
package final class DiskCache {
    private typealias Slot = SIMD4<Int>
    private static let slotsPerBucket = 8
    private static let bucketBytes = slotsPerBucket * MemoryLayout<Slot>.size

    private let file: File
    private let bucketCount: Int
    private let ringBytes: Int
    private var head = 0

    /// `bytesMax` is at least 1,024. Space is taken as it is used.
    package init(in directory: String, bytesMax: Int) throws(LeibrixError) {
        let path = "\(directory)/lookup-\(Random.integer(UInt64.self)).cache"
        bucketCount = bytesMax / 4 / Self.bucketBytes
        ringBytes = bytesMax - bucketCount * Self.bucketBytes
        file = try File(path, .createNew)
        try Files.remove(path)
        try file.truncate(to: bytesMax)
    }

    package func read(_ key: LookupKey) throws(LeibrixError) -> [UInt8]? {
        let hash = Self.hash(key)
        guard let slot = try slots(hash).first(where: { $0.lowHalf == hash }), head - slot.z <= ringBytes else {
            return nil
        }
        return try file.read(slot.w, at: offset(ofPosition: slot.z))
    }

    /// A value that is larger than the ring is not stored.
    package func write(_ value: [UInt8], for key: LookupKey) throws(LeibrixError) {
        guard value.count <= ringBytes else { return }
        let room = ringBytes - head % ringBytes
        let (position, hash) = (value.count > room ? head + room : head, Self.hash(key))
        // Before the write, since one that fails may still have overwritten older values.
        head = position + value.count
        try unsafe file.write(value.span.bytes, at: offset(ofPosition: position))
        let kept = try slots(hash).filter { $0.lowHalf != hash }.prefix(Self.slotsPerBucket - 1)
        let bucket: [Slot] = [Slot(hash.x, hash.y, position, value.count)] + kept
        try unsafe file.write(bucket.span.bytes, at: offset(ofBucket: hash))
    }

    private func slots(_ hash: SIMD2<Int>) throws(LeibrixError) -> [Slot] {
        let bytes = try file.read(Self.bucketBytes, at: offset(ofBucket: hash))
        let size = MemoryLayout<Slot>.size
        return (0..<bytes.count / size).map { index in
            unsafe bytes.withUnsafeBytes { unsafe $0.loadUnaligned(fromByteOffset: index * size, as: Slot.self) }
        }
    }

    private func offset(ofBucket hash: SIMD2<Int>) -> Int { (hash.x & .max) % bucketCount * Self.bucketBytes }
    private func offset(ofPosition position: Int) -> Int { bucketCount * Self.bucketBytes + position % ringBytes }

    private static func hash(_ key: LookupKey) -> SIMD2<Int> {
        var first = Hasher()
        first.combine(key)
        var second = first
        second.combine(1)
        return SIMD2(first.finalize(), second.finalize())
    }
}
