// fuzzes: MySQLDoor
// Any bytes as a MySQL client's login, and as the values of a prepared statement. The first byte counts the values.
@testable internal import MySQLDoor
@testable internal import ValueFormats

@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzMySQLPackets(_ data: UnsafePointer<UInt8>?, _ count: Int) -> Int32 {
    guard let data, count > 0 else { return 0 }
    let bytes = Array(UnsafeBufferPointer(start: data + 1, count: count - 1))
    _ = try? HandshakeResponse(bytes)
    var (statement, reader) = (ClientStatement(sql: [], parameterCount: Int(data[0] % 12)), ByteReader(bytes))
    while let values = try? statement.values(&reader) {
        precondition(values.count == statement.parameterCount)
        // Numbers go into SQL without quotes.
        for case .number(let text) in values {
            precondition(text.allSatisfy("0123456789.e+-".contains) && Double(text) != nil)
        }
    }
    return 0
}
