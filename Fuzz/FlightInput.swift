// fuzzes: FlightDoor
// longest: 8192
// Any bytes as a Flight SQL command, and as Arrow messages whose values are read, without a crash. Each message is a
// header and a body, both behind a length of four bytes.
@testable internal import FlightDoor
@testable internal import ValueFormats

@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzFlightInput(_ data: UnsafePointer<UInt8>?, _ count: Int) -> Int32 {
    let bytes = Array(UnsafeBufferPointer(start: data, count: count))
    switch try? FlightCommand(bytes[...]) {
    case .catalog(let request): _ = request.sql
    case .statement(let sql, _): _ = Placeholders.numbered(sql)
    default: break
    }
    var (input, reader) = (ByteReader(bytes), ArrowReader())
    do {
        while true {
            let rows = try reader.read(
                header: input.slice(Int(input.unsigned32())), body: input.slice(Int(input.unsigned32())))
            for column in rows?.columns ?? [] { for row in 0..<min(column.count, 16) { _ = try column.text(row) } }
        }
    } catch { return 0 }
}
