// Finds a column's symbols, as in section 4 of the FSST paper. Each round encodes a sample with the table of the round
// before, and keeps the symbols and concatenations of two that cover the most bytes. The same rows give the same table.

final class SymbolTrainer {
    private static let sampleBytesMax: Int = 16 << 10
    private static let pieceBytesMax: Int = 256
    /// Each round reads one in so many pieces of the sample. The last makes no new symbols.
    private static let strides: [Int] = [8, 4, 2, 1, 1]
    /// A token is a code, or 256 plus a byte.
    private static let tokens: Int = 512

    private let texts: StagedTexts
    /// Ranges of the heap.
    private var sample: [Range<Int>] = []
    private let table: SymbolTable = SymbolTable()
    private var counts: [Int] = []
    private var pairCounts: [UInt16] = Array(repeating: 0, count: tokens * tokens)
    /// The pairs whose count is not zero.
    private var pairs: [Int] = []
    /// Codes for each byte of the sample, in the last round.
    private(set) var codeShare: Double = 1

    init(_ texts: StagedTexts) {
        self.texts = texts
        var left = min(Self.sampleBytesMax, texts.bytes / 2)
        for draw in 0..<UInt64(Self.sampleBytesMax) where left > 0 {
            let random = mixed(draw &+ 1)
            let text = texts.range(Int(random % UInt64(texts.rows)))
            guard !text.isEmpty else { continue }
            let start = text.lowerBound + Int(random >> 32) % text.count / Self.pieceBytesMax * Self.pieceBytesMax
            sample.append(start..<min(start + Self.pieceBytesMax, text.upperBound))
            left -= sample[sample.count - 1].count
        }
    }

    func train() -> SymbolTable {
        for (round, stride) in Self.strides.enumerated() {
            count(everyNth: stride, withPairs: round < Self.strides.count - 1)
            table.replace(with: candidates())
        }
        return table
    }

    private func count(everyNth step: Int, withPairs: Bool) {
        // Local arrays need no checks of exclusive access.
        var counts = Array(repeating: 0, count: Self.tokens)
        var (pairCounts, pairs) = (exchange(&self.pairCounts, with: []), exchange(&self.pairs, with: []))
        defer { (self.counts, self.pairCounts, self.pairs) = (counts, pairCounts, pairs) }
        func countPair(_ first: Int, _ second: Int) {
            let pair = first * Self.tokens + second
            if pairCounts[pair] == 0 { pairs.append(pair) }
            pairCounts[pair] += 1
        }
        let (matcher, texts) = (table.matcher, texts)
        var (codes, bytes) = (0, 0)
        for index in stride(from: 0, to: sample.count, by: step) {
            var (next, end) = (sample[index].lowerBound, sample[index].upperBound)
            var before: Int?
            bytes += end - next
            while next < end {
                let (code, length) = unsafe matcher.match(texts.heap + next, remaining: end - next)
                let byte = 256 + Int(unsafe texts.heap[next])
                let token = code == SymbolTable.escape ? byte : code
                // A symbol's first byte is counted too, so that a table can get out of a poor choice.
                counts[token] += 1
                if length > 1 { counts[byte] += 1 }
                if withPairs, let before {
                    countPair(before, token)
                    if length > 1 { countPair(before, byte) }
                }
                (before, next) = (token, next + length)
                codes += code == SymbolTable.escape ? 2 : 1
            }
        }
        codeShare = Double(codes) / Double(max(bytes, 1))
    }

    /// The best first. Clears the counts of pairs.
    private func candidates() -> [Symbol] {
        let known = table.symbols
        func symbol(_ token: Int) -> Symbol {
            token < 256 ? known[token] : Symbol(bytes: UInt64(token - 256), length: 1)
        }
        var gains: [Symbol: Int] = [:]
        for (token, count) in counts.enumerated() where count > 0 {
            // A byte without a symbol takes two codes, which its length alone does not show.
            let own = symbol(token)
            gains[own, default: 0] += count * (own.length == 1 ? 8 : own.length)
        }
        for pair in pairs {
            let count = Int(exchange(&pairCounts[pair], with: 0))
            guard count > 2, case let first = symbol(pair / Self.tokens), first.length < 8 else { continue }
            let joined = first.followed(by: symbol(pair % Self.tokens))
            gains[joined, default: 0] += count * joined.length
        }
        pairs.removeAll(keepingCapacity: true)
        return gains.sorted { ($0.value, $0.key.bytes, $0.key.length) > ($1.value, $1.key.bytes, $1.key.length) }
            .map(\.key)
    }
}
