// Up to 255 symbols of 1 to 8 bytes, each of which a text replaces by one code: FSST (Boncz, Neumann and Leis, "FSST: Fast
// Random Access String Compression", VLDB 2020). As in its section 5, a symbol of three bytes and more is found by a hash
// of its first three, without probing, and a shorter one in a table of all pairs of bytes.
internal import CPacking

struct Symbol: Hashable {
    /// Little-endian, with zeroes beyond the length.
    let bytes: UInt64
    let length: Int

    /// Cut off after 8 bytes.
    func followed(by next: Symbol) -> Symbol {
        Symbol(bytes: bytes | next.bytes << UInt64(8 * length), length: min(length + next.length, 8))
    }
}

final class SymbolTable {
    static let escape: Int = Int(LBX_PACKED_ESCAPE)
    private static let slotBits: UInt64 = 11

    /// A match is a code, and the number of bytes that it stands for times 256.
    fileprivate struct Slot {
        var bytes: UInt64 = 1
        var mask: UInt64 = 0
        var match: UInt64 = 0
    }

    private(set) var symbols: [Symbol] = []
    private let slots: AlignedBuffer = AlignedBuffer(capacity: MemoryLayout<Slot>.stride << slotBits)
    /// Matches for each pair of bytes, and after those for each last byte of a text.
    private let shortMatches: AlignedBuffer = AlignedBuffer(capacity: (65_536 + 256) * 2)

    init() { replace(with: []) }

    /// Takes candidates in their order until it is full, except those whose slot is taken.
    func replace(with candidates: [Symbol]) {
        symbols = []
        let slots = unsafe slots.base.initializeMemory(as: Slot.self, repeating: Slot(), count: 1 << Self.slotBits)
        let pairs = unsafe shortMatches.elements(UInt16.self)
        let singles = unsafe pairs + 65_536
        unsafe singles.update(repeating: UInt16(256 + Self.escape), count: 256)
        for symbol in candidates where symbols.count < Self.escape {
            let match = symbol.length * 256 + symbols.count
            if symbol.length > 2 {
                let slot = Self.slot(of: symbol.bytes)
                guard unsafe slots[slot].mask == 0 else { continue }
                let mask = UInt64.max >> UInt64(64 - 8 * symbol.length)
                unsafe slots[slot] = Slot(bytes: symbol.bytes, mask: mask, match: UInt64(match))
            } else if symbol.length == 1 {
                unsafe singles[Int(symbol.bytes)] = UInt16(match)
            }
            symbols.append(symbol)
        }
        for second in 0..<256 { unsafe (pairs + second * 256).update(from: singles, count: 256) }
        for (code, symbol) in symbols.enumerated() where symbol.length == 2 {
            unsafe pairs[Int(symbol.bytes)] = UInt16(2 * 256 + code)
        }
    }

    @inline(__always)
    fileprivate static func slot(of word: UInt64) -> Int {
        Int(truncatingIfNeeded: ((word &<< 40) &* 0x9E37_79B1) &>> (64 - slotBits))
    }

    /// Valid as long as the table.
    var matcher: SymbolMatcher {
        unsafe SymbolMatcher(slots: slots.elements(Slot.self), shortMatches: shortMatches.elements(UInt16.self))
    }

    /// Writes the codes, and `rows` + 1 offsets. `codes` needs room for twice the texts' bytes, and 8 more.
    func encode(_ texts: StagedTexts, into codes: UnsafeMutablePointer<UInt8>, offsets: UnsafeMutablePointer<UInt32>) {
        let matcher = matcher
        defer { extendLifetime(self) }
        // Each match needs the length of the one before, so the processor is given several runs of rows at a time.
        let starts = (0...3).map { texts.rows * $0 / 3 }
        let places = (0..<3).map { unsafe 2 * (Int(texts.offsets[starts[$0]]) + $0) }
        func makeRun(_ index: Int) -> EncodingRun {
            unsafe EncodingRun(
                row: starts[index], next: Int(texts.offsets[starts[index]]), target: codes + places[index])
        }
        var (a, b, c) = (makeRun(0), makeRun(1), makeRun(2))
        let (endA, endB, endC) = (starts[1], starts[2], starts[3])
        while a.row < endA, b.row < endB, c.row < endC {
            unsafe a.step(texts, matcher, offsets)
            unsafe b.step(texts, matcher, offsets)
            unsafe c.step(texts, matcher, offsets)
        }
        var count = 0
        unsafe offsets[0] = 0
        for (index, var run) in [a, b, c].enumerated() {
            let (end, start) = (starts[index + 1], unsafe codes + places[index])
            while run.row < end { unsafe run.step(texts, matcher, offsets) }
            let shift = UInt32(truncatingIfNeeded: count &- Int(bitPattern: start))
            for row in starts[index]..<end { unsafe offsets[row &+ 1] &+= shift }
            unsafe (codes + count).update(from: start, count: run.target - start)
            count += unsafe run.target - start
        }
    }

    /// Writes the symbols and then their lengths, into zeroed memory.
    func write(to target: UnsafeMutableRawPointer) {
        for (code, symbol) in symbols.enumerated() {
            unsafe target.storeBytes(of: symbol.bytes, toByteOffset: code * 8, as: UInt64.self)
            unsafe target.storeBytes(of: UInt8(symbol.length), toByteOffset: 256 * 8 + code, as: UInt8.self)
        }
    }
}

@safe
struct SymbolMatcher {
    fileprivate let slots: UnsafeMutablePointer<SymbolTable.Slot>
    fileprivate let shortMatches: UnsafeMutablePointer<UInt16>

    /// The longest symbol that the text begins with, or the escape for one byte. Reads 8 bytes.
    @inline(__always)
    func match(_ text: UnsafePointer<UInt8>, remaining: Int) -> (code: Int, length: Int) {
        let word = unsafe UnsafeRawPointer(text).loadUnaligned(as: UInt64.self)
        let slot = unsafe slots[SymbolTable.slot(of: word)]
        let ifLast = UInt64(truncatingIfNeeded: (remaining &- 2) &>> 63)
        let short = unsafe UInt64(shortMatches[Int(word & (0xFFFF ^ ifLast & 0xFF00) | ifLast & 65_536)])
        // Chosen by a mask, since a branch here would be mispredicted for every other code.
        let excess = UInt64(truncatingIfNeeded: (remaining &- Int(truncatingIfNeeded: slot.match &>> 8)) &>> 63)
        let isLong: UInt64 = (word & slot.mask ^ slot.bytes) | excess == 0 ? 1 : 0
        let match = Int(truncatingIfNeeded: short ^ (short ^ slot.match) & (0 &- isLong))
        return (match & 255, match &>> 8)
    }
}

/// A place in some rows that are being encoded.
@safe
private struct EncodingRun {
    var row: Int
    /// In the heap.
    var next: Int
    var target: UnsafeMutablePointer<UInt8>

    /// Writes one code, or passes an empty text, without a branch. A row's end is noted as the low bits of its address.
    @inline(__always)
    mutating func step(_ texts: StagedTexts, _ matcher: SymbolMatcher, _ ends: UnsafeMutablePointer<UInt32>) {
        let remaining = unsafe Int(texts.offsets[row &+ 1]) &- next
        let (code, matched) = unsafe matcher.match(texts.heap + next, remaining: remaining)
        let unlessEmpty = (0 &- remaining) &>> 63
        // The second byte counts only after an escape.
        unsafe target[1] = texts.heap[next]
        unsafe target[0] = UInt8(truncatingIfNeeded: code)
        unsafe target += (1 &+ (code &+ 1) &>> 8) & unlessEmpty
        unsafe ends[row &+ 1] = UInt32(truncatingIfNeeded: Int(bitPattern: target))
        next &+= matched & unlessEmpty
        row &+= 1 &+ (matched &- remaining) &>> 63
    }
}
