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
    /// The body of an Arrow batch that is sent, unless it is one row: well below gRPC's default limit of 4 MB.
    static let arrowBatchBytes = 2 << 20
    /// Of Arrow data that clients send.
    static let arrowFieldsMax = 4_096
    static let arrowNameBytesMax = 1_024
    static let arrowRowsMax = 1 << 26
    static let arrowListBytesMax = 4 << 20
    static let arrowDictionaryBytesMax = 64 << 20
    static let arrowDeltasMax = 1_000
}

extension [UInt8] {
    package init(ascii text: StaticString) {
        self = unsafe Array(UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
    }
}
