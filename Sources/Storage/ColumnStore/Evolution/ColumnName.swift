/// Whether DuckDB takes two names for one: without regard to the case of ASCII letters alone, so that "é" and "É" are two columns.
func isSameName(_ a: String, _ b: String) -> Bool {
    func folded(_ byte: UInt8) -> UInt8 { byte >= 65 && byte <= 90 ? byte | 32 : byte }
    return a.utf8.count == b.utf8.count && zip(a.utf8, b.utf8).allSatisfy { folded($0) == folded($1) }
}
