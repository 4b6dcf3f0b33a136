// Which seeds a generated test takes. `make test` asks the same each time. A soak asks others, and goes on where the last one stopped: what has
// agreed so far is kept in .build/soak, so that a million statements can be counted over days.
import Foundation

struct SeedRun {
    private static let environment = ProcessInfo.processInfo.environment
    static let isSoak = environment["LEIBRIX_SOAK"] != nil

    /// For a test that takes one seed and counts nothing.
    static let single = environment["LEIBRIX_SEED"].flatMap { UInt64($0) } ?? (isSoak ? UInt64(Date().timeIntervalSince1970) : 1_798_291_363)

    private(set) var seed: UInt64
    /// Statements or commits of this run.
    private(set) var done = 0
    private let wanted: Int
    private let earlier: Int
    private let path: String?

    /// LEIBRIX_QUERIES says how many, and LEIBRIX_SEED repeats a run without counting it.
    init(_ name: String, short: Int, long: Int) {
        let given = Self.environment["LEIBRIX_SEED"].flatMap { UInt64($0) }
        path = Self.isSoak && given == nil ? "\(BuiltExecutable.root)/.build/soak/\(name)" : nil
        let kept = path.flatMap { try? String(contentsOfFile: $0, encoding: .utf8) }?.split(whereSeparator: \.isWhitespace).compactMap { Int($0) } ?? []
        seed = given ?? kept.first.map(UInt64.init) ?? 1
        earlier = kept.count == 2 ? kept[1] : 0
        wanted = Self.environment["LEIBRIX_QUERIES"].flatMap { Int($0) } ?? (Self.isSoak ? long : short)
    }

    var isOver: Bool { done >= wanted }
    var summary: String { "\(done) in this run, \(earlier) before it; the next seed is \(seed)" }

    /// Takes the next seed. From the first one that differed on nothing is kept: the next soak begins with that one.
    mutating func advance(by count: Int, isClean: Bool) throws {
        (seed, done) = (seed + 1, done + count)
        guard isClean, let path else { return }
        try FileManager.default.createDirectory(at: URL(fileURLWithPath: path).deletingLastPathComponent(), withIntermediateDirectories: true)
        try "\(seed) \(earlier + done)\n".write(toFile: path, atomically: true, encoding: .utf8)
    }
}
