extension Double {
    /// The nearest to a 128-bit integer. The library's own way is a general one and takes a hundred times as long; most values fit into 64 bits.
    @inline(__always)
    init(huge value: Int128) {
        let low = Int64(truncatingIfNeeded: value)
        self = Int128(low) == value ? Double(low) : Self.nearest(value)
    }

    @inline(never)
    private static func nearest(_ value: Int128) -> Double { Double(value) }
}
