// fuzzes: MySQLDoor
// Any bytes as MySQL statements: parsed and translated, or refused, without a crash.
@testable internal import MySQLDoor
@testable internal import SessionLink

private let sales = [("id", 23), ("region", 25), ("amount", 1_700), ("score", 701), ("paid", 16), ("sold", 1_082)].map {
    ColumnDescription(name: $0.0, oid: UInt32($0.1), modifier: 12 << 16 + 6)
}

@_cdecl("LLVMFuzzerTestOneInput")
public func fuzzMySQLText(_ data: UnsafePointer<UInt8>?, _ count: Int) -> Int32 {
    let bytes = Array(UnsafeBufferPointer(start: data, count: count))
    guard var parser = try? Parser(bytes, schema: "public", hasANSIQuotes: count % 7 == 0) else { return 0 }
    var state = SessionState()
    while let statement = try? parser.statement() {
        switch statement {
        case .query(let parsed):
            _ = try? Translator.translate(parsed.query, state, tables: [["sales"]: sales], parameters: [.null])
        case .set(let assignments):
            for case (let name, .string(let value)) in assignments { _ = try? state.set(name, to: value) }
        default: break
        }
    }
    return 0
}
