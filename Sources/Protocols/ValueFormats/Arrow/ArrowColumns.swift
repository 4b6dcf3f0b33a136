// Columns in the shape of the Arrow C Data Interface, with the same types and buffers as IPC messages have.
package import Base
package import Columnar
internal import Doorway
internal import Reactor

/// What an ArrowSchema says.
package struct ArrowFormat {
    package let name: String
    package private(set) var format: String
    package private(set) var isNullable = true
    package private(set) var children: [ArrowFormat] = []
    /// The validity bitmap included.
    fileprivate var bufferCount = 2

    package init(_ name: String, _ type: DataType) {
        self.name = name
        format = Self.plain[type] ?? "u"
        switch type {
        case .decimal(let width, let scale): format = "d:\(width),\(scale)"
        case .list(let element), .array(let element, _): (format, children) = ("+l", [ArrowFormat("item", element)])
        case .structure(let fields):
            (format, children, bufferCount) = ("+s", fields.map { ArrowFormat($0.name, $0.type) }, 1)
        case .map(let key, let value):
            var entries = ArrowFormat("entries", .structure([.init("key", key), .init("value", value)]))
            (entries.isNullable, entries.children[0].isNullable) = (false, false)
            (format, children) = ("+m", [entries])
        default: if format == "u" || format == "z" { bufferCount = 3 }
        }
    }

    /// Must agree with `ArrowType.of`, which decides the buffers.
    private static let plain: [DataType: String] = [
        .boolean: "b", .tinyInt: "c", .smallInt: "s", .integer: "i", .bigInt: "l", .hugeInt: "d:38,0",
        .unsignedTinyInt: "C", .unsignedSmallInt: "S", .unsignedInteger: "I", .unsignedBigInt: "L",
        .real: "f", .double: "g", .blob: "z", .date: "tdD", .time: "ttu", .timeNS: "ttn", .interval: "tin",
        .timestampSeconds: "tss:", .timestampMillis: "tsm:", .timestamp: "tsu:", .timestampNanos: "tsn:",
        .timestampTZ: "tsu:UTC",
    ]
}

/// What an ArrowArray holds.
package struct ArrowColumns {
    package let rows: Int
    package let nulls: Int
    /// Addresses that are valid as long as `owner`; 0 for an absent validity bitmap.
    package let buffers: [UInt]
    package let children: [ArrowColumns]
    package let owner: AnyObject

    /// A copy of a batch, as a struct array.
    package static func copy(_ batch: Batch, _ fields: [DataType.Field]) throws(LeibrixError) -> ArrowColumns {
        let body = ByteBuffer()
        var message = ArrowMessage(FormatContext(), body: body)
        try message.add(batch, 0..<batch.rowCount, as: fields.map { ResultColumn($0.name, $0.type) })
        // Empty buffers need an address too.
        body.append(UInt8(0))
        let start = body.withBytes { unsafe $0.withUnsafeBytes { UInt(bitPattern: $0.baseAddress) } }
        var nodes = ([(rows: batch.rowCount, nulls: 0)] + message.nodes)[...]
        var offsets = ([0] + message.buffers.map(\.offset))[...]
        func next(_ format: ArrowFormat) -> ArrowColumns {
            let (rows, nulls) = nodes.removeFirst()
            var buffers = (0..<format.bufferCount).map { _ in start + UInt(offsets.removeFirst()) }
            if nulls == 0 { buffers[0] = 0 }
            return ArrowColumns(
                rows: rows, nulls: nulls, buffers: buffers, children: format.children.map(next), owner: body)
        }
        return next(ArrowFormat("", .structure(fields)))
    }
}
