/// SipHash-2-4 with a result of 128 bits: a keyed pseudorandom function that is fast for short inputs (Aumasson and
/// Bernstein, "SipHash: a fast short-input PRF", 2012).
struct SipHash: Sendable {
    typealias Result = SIMD2<UInt64>

    private var v0, v1, v2, v3: UInt64

    /// The halves of the key and of the result are little-endian.
    init(key: (low: UInt64, high: UInt64)) {
        (v0, v1) = (key.low ^ 0x736F_6D65_7073_6575, key.high ^ 0x646F_7261_6E64_6F6D ^ 0xEE)
        (v2, v3) = (key.low ^ 0x6C79_6765_6E65_7261, key.high ^ 0x7465_6462_7974_6573)
    }

    func of(_ bytes: Span<UInt8>) -> Result {
        var (state, offset): (SipHash, Int) = (self, 0)
        while offset + 8 <= bytes.count {
            state.absorb(unsafe bytes.bytes.unsafeLoadUnaligned(fromByteOffset: offset, as: UInt64.self).littleEndian)
            offset += 8
        }
        var last: UInt64 = UInt64(bytes.count) &<< 56
        for place in offset..<bytes.count { last |= UInt64(bytes[place]) &<< UInt64(8 * (place - offset)) }
        state.absorb(last)
        state.v2 ^= 0xEE
        let low: UInt64 = state.squeeze()
        state.v1 ^= 0xDD
        return Result(low, state.squeeze())
    }

    @inline(__always)
    private mutating func absorb(_ word: UInt64) {
        v3 ^= word
        round()
        round()
        v0 ^= word
    }

    @inline(__always)
    private mutating func squeeze() -> UInt64 {
        for _ in 0..<4 { round() }
        return v0 ^ v1 ^ v2 ^ v3
    }

    @inline(__always)
    private mutating func round() {
        v0 &+= v1
        v2 &+= v3
        v1 = Self.rotated(v1, 13) ^ v0
        v3 = Self.rotated(v3, 16) ^ v2
        v0 = Self.rotated(v0, 32) &+ v3
        v2 &+= v1
        v1 = Self.rotated(v1, 17) ^ v2
        v3 = Self.rotated(v3, 21) ^ v0
        v2 = Self.rotated(v2, 32)
    }

    @inline(__always)
    private static func rotated(_ word: UInt64, _ bits: UInt64) -> UInt64 { word &<< bits | word &>> (64 &- bits) }
}
