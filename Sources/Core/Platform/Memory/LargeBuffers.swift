internal import Glibc

extension [UInt8] {
    /// Makes room for `extra` more bytes in one step. Large buffers ask for huge pages, since filling fresh memory
    /// costs more in page faults than in copying.
    public mutating func reserveLarge(extra: Int) {
        guard capacity < count + extra else { return }
        reserveCapacity(Swift.max(count + extra, capacity * 2))
        let (size, hugePage) = (UInt(capacity), UInt(2 << 20))
        // From this size on malloc always maps a block by itself, so the advice ends with the buffer.
        guard size >= 32 << 20 else { return }
        let start = unsafe withUnsafeBytes { UInt(bitPattern: $0.baseAddress) }
        let (first, end) = ((start + hugePage - 1) & ~(hugePage - 1), (start + size) & ~(hugePage - 1))
        _ = unsafe madvise(UnsafeMutableRawPointer(bitPattern: first), Int(end - first), MADV_HUGEPAGE)
    }
}
