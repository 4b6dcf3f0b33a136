internal import Base

/// A table of a client's FlatBuffer. Every offset is checked when it is followed.
struct FlatTable {
    private let bytes: ArraySlice<UInt8>
    private let start: Int

    /// The table that the offset at `slot` refers to; at 0 that is the root.
    init(_ bytes: ArraySlice<UInt8>, slot: Int = 0) throws(LeibrixError) {
        self.bytes = bytes
        start = slot + Int(try bytes.little(UInt32.self, at: slot))
    }

    private func position(_ field: Int) throws(LeibrixError) -> Int? {
        let layout = start - Int(try bytes.little(Int32.self, at: start))
        guard 4 + 2 * field < Int(try bytes.little(UInt16.self, at: layout)) else { return nil }
        let offset = Int(try bytes.little(UInt16.self, at: layout + 4 + 2 * field))
        return offset == 0 ? nil : start + offset
    }

    func number<T: FixedWidthInteger & SignedInteger & BitwiseCopyable>(_ field: Int, _: T.Type, or absent: Int = 0)
        throws(LeibrixError) -> Int
    {
        guard let position = try position(field) else { return absent }
        return Int(try bytes.little(T.self, at: position))
    }

    func table(_ field: Int) throws(LeibrixError) -> FlatTable? {
        guard let position = try position(field) else { return nil }
        return try FlatTable(bytes, slot: position)
    }

    /// The bytes of a vector's items, or of a string.
    func vector(_ field: Int, itemBytes: Int) throws(LeibrixError) -> ArraySlice<UInt8> {
        guard let position = try position(field) else { return [] }
        let vector = position + Int(try bytes.little(UInt32.self, at: position))
        return try bytes.part(at: vector + 4, count: Int(try bytes.little(UInt32.self, at: vector)) * itemBytes)
    }

    func tables(_ field: Int) throws(LeibrixError) -> [FlatTable] {
        let slots = try vector(field, itemBytes: 4)
        guard slots.count / 4 <= FormatLimits.arrowFieldsMax else {
            throw .malformedArrow("it has over \(FormatLimits.arrowFieldsMax) fields")
        }
        return try stride(from: slots.startIndex, to: slots.endIndex, by: 4).map { slot throws(LeibrixError) in
            try FlatTable(bytes, slot: slot - bytes.startIndex)
        }
    }
}

extension ArraySlice<UInt8> {
    func part(at offset: Int, count length: Int) throws(LeibrixError) -> ArraySlice<UInt8> {
        guard offset >= 0, length >= 0, offset <= count - length else {
            throw .malformedArrow("an offset is out of range")
        }
        return self[startIndex + offset..<startIndex + offset + length]
    }

    func little<T: BitwiseCopyable>(_: T.Type, at offset: Int) throws(LeibrixError) -> T {
        unsafe try part(at: offset, count: MemoryLayout<T>.size).withUnsafeBytes { unsafe $0.loadUnaligned(as: T.self) }
    }
}

extension LeibrixError {
    static func malformedArrow(_ reason: String) -> LeibrixError {
        LeibrixError(.invalidValue, "the Arrow data cannot be read: \(reason)", hint: "Send a valid Arrow IPC stream.")
    }
}
