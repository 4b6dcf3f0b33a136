internal import RE2Kit

/// A compiled pattern and what is done with its matches, one a program.
final class RegexRunner {
    let call: RegexCall
    let matcher: RE2Matcher
    let pieces: [(text: [UInt8], group: Int?)]
    /// What is made of one row.
    var bytes: [UInt8] = []

    init?(_ call: RegexCall) {
        guard let matcher = call.compile() else { return nil }
        (self.call, self.matcher) = (call, matcher)
        if case .replace(let text, _) = call.kind { pieces = (RegexCall.pieces(text) ?? []).map { (Array($0.text.utf8), $0.group) } } else { pieces = [] }
    }

    func find(_ text: Memory, count: Int, from start: Int = 0, isWhole: Bool = false) -> Bool {
        unsafe matcher.find(text.base, count: count, from: start, isWhole: isWhole)
    }

    /// Writes the text with its matches replaced to `bytes`; false where there is none.
    func replace(_ text: Memory, _ count: Int, all: Bool) -> Bool {
        bytes.removeAll(keepingCapacity: true)
        var at = 0
        var lastEnd = -1
        var isFound = false
        while at <= count, find(text, count: count, from: at) {
            let (start, end) = matcher.bounds(of: 0)
            append(text, at..<start)
            if start == lastEnd && end == start {
                // No empty match right behind the last one: on by a character.
                if start >= count { break }
                let width = decodeCharacter(text, start, count).1
                append(text, start..<start + width)
                at = start + width
                continue
            }
            isFound = true
            for piece in pieces {
                if let group = piece.group {
                    let (low, high) = matcher.bounds(of: group)
                    if low >= 0 && high >= low { append(text, low..<high) }
                } else {
                    bytes += piece.text
                }
            }
            at = end
            lastEnd = end
            if !all { break }
        }
        if isFound && at < count { append(text, at..<count) }
        return isFound
    }

    private func append(_ text: Memory, _ range: Range<Int>) { for index in range { bytes.append(text.load(index, as: UInt8.self)) } }
}

extension Program {
    func runRegex(_ instruction: Instruction, _ count: Int) {
        copyNulls(instruction, count)
        let a = registers[Int(instruction.a)]
        let out = registers[Int(instruction.out)]
        let runner = regexes[Int(instruction.aux)]
        let wanted: Vector? = instruction.guardRegister < 0 ? nil : registers[Int(instruction.guardRegister)]
        for row in 0..<count where !a.isNull(row) {
            // CASE has taken another branch for this row.
            if let wanted, wanted.isNull(row) || wanted.bools[row] == 0 {
                setNull(row, instruction, count)
                continue
            }
            let text = a.texts[row]
            let bytes = contiguous(text)
            switch runner.call.kind {
            case .contains: out.bools[row] = runner.find(bytes, count: text.count) ? 1 : 0
            case .isWhole: out.bools[row] = runner.find(bytes, count: text.count, isWhole: true) ? 1 : 0
            case .extract(let group):
                out.texts[row] = .empty
                if runner.find(bytes, count: text.count) {
                    let (low, high) = runner.matcher.bounds(of: group)
                    if low >= 0 && high > low { out.texts[row] = TextRef.over(bytes.advanced(by: low), count: high - low) }
                }
            case .replace(_, let all): out.texts[row] = runner.replace(bytes, text.count, all: all) ? kept(runner.bytes) : text
            }
        }
    }

    /// A text's bytes, one behind the other.
    func contiguous(_ text: TextRef) -> Memory {
        if !text.isInline { return text.far }
        let place = scratch.take(16)
        text.copy(to: place)
        return place
    }

    func kept(_ bytes: [UInt8]) -> TextRef {
        let place = scratch.take(max(bytes.count, 1))
        var index = 0
        while index < bytes.count {
            place.store(bytes[index], at: index)
            index += 1
        }
        return TextRef.over(place, count: bytes.count)
    }
}
