package import Reactor

extension ByteBuffer {
    /// Appends bytes of another buffer, which keeps them.
    package func append(_ range: Range<Int>, of other: ByteBuffer) {
        precondition(range.lowerBound >= 0 && range.upperBound <= other.count && other !== self)
        guard !range.isEmpty else { return }
        unsafe withFreeSpace(range.count) { space in
            other.withBytes { bytes in
                unsafe bytes.withUnsafeBytes {
                    unsafe space.copyMemory(from: $0.baseAddress! + range.lowerBound, byteCount: range.count)
                }
            }
            return range.count
        }
    }
}
