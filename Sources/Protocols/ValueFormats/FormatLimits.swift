/// The limits of encoding and decoding values.
package enum FormatLimits {
    /// Encoded bytes after which a row encoder returns, so that they can be sent.
    package static let outputBytes = 128 << 10
    /// Rows rendered at once.
    static let sliceRows = 256
    /// Rendered bytes of one column in a slice before the slice is cut short.
    static let sliceBytes = 1 << 20
    /// Dimensions of an array.
    static let dimensionsMax = 6
}

extension [UInt8] {
    package init(ascii text: StaticString) {
        self = unsafe Array(UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
    }
}
