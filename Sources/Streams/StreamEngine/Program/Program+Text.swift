internal import CLinux
internal import Glibc

extension Program {
    func runText(_ function: TextFunction, _ instruction: Instruction, _ count: Int) {
        switch function {
        case .simpleLower, .simpleUpper, .postgresUpper: copyNulls(instruction, count)
        case .lower, .upper, .length, .trim, .trimLeft, .trimRight: copyNulls(instruction, count)
        case .hash: return hashTexts(instruction, count)
        case .json: return runJSON(instruction, count)
        default: mergeNulls(instruction, count)
        }
        let out = registers[Int(instruction.out)]
        let a = registers[Int(instruction.a)]
        let b = registers[Int(instruction.b)]
        for row in 0..<count {
            if out.isNull(row) { continue }
            let text = a.texts[row]
            switch function {
            case .length: out.ints[row] = Int64(characters(text))
            case .concat: out.texts[row] = joined(text, b.texts[row])
            case .lower: out.texts[row] = cased(text, upper: false)
            case .upper: out.texts[row] = cased(text, upper: true)
            case .simpleLower: out.texts[row] = cased(text, upper: false, .simple)
            case .simpleUpper: out.texts[row] = cased(text, upper: true, .simple)
            case .postgresUpper: out.texts[row] = cased(text, upper: true, .postgres)
            case .trim: out.texts[row] = trimmed(text, left: true, right: true)
            case .trimLeft: out.texts[row] = trimmed(text, left: true, right: false)
            case .trimRight: out.texts[row] = trimmed(text, left: false, right: true)
            case .contains: out.bools[row] = find(b.texts[row], in: text) >= 0 ? 1 : 0
            case .startsWith: out.bools[row] = matches(b.texts[row], text, at: 0) ? 1 : 0
            case .endsWith: out.bools[row] = matches(b.texts[row], text, at: text.count - b.texts[row].count) ? 1 : 0
            case .like: out.bools[row] = isLike(text, b.texts[row]) ? 1 : 0
            case .substring: substring(row, instruction, count)
            case .replace: replace(row, instruction, count)
            case .splitPart: splitPart(row, instruction, count)
            case .position:
                let place = find(b.texts[row], in: text)
                out.ints[row] = place < 0 ? 0 : Int64(characters(text, upTo: place)) + 1
            case .hash, .json: break
            }
        }
    }

    private func hashTexts(_ instruction: Instruction, _ count: Int) {
        let a = registers[Int(instruction.a)]
        let out = registers[Int(instruction.out)]
        registers[Int(instruction.out)].hasNulls = false
        for row in 0..<count { out.ints[row] = a.isNull(row) ? 0 : Int64(bitPattern: a.texts[row].hash(0)) }
    }

    /// Code points: bytes that do not continue another.
    private func characters(_ text: TextRef) -> Int { characters(text, upTo: text.count) }

    private func characters(_ text: TextRef, upTo end: Int) -> Int {
        text.withBytes { bytes in
            var others = 0
            var index = 0
            while index + 8 <= end {
                let word = bytes.word(index, as: UInt64.self)
                others += (word >> 7 & ~word >> 6 & 0x0101_0101_0101_0101).nonzeroBitCount
                index += 8
            }
            while index < end {
                if bytes.load(index, as: UInt8.self) & 0xC0 == 0x80 { others += 1 }
                index += 1
            }
            return end - others
        }
    }

    private func joined(_ a: TextRef, _ b: TextRef) -> TextRef {
        let count = a.count + b.count
        let place = scratch.take(count)
        a.copy(to: place)
        b.copy(to: place.advanced(by: a.count))
        return TextRef.over(place, count: count)
    }

    /// Letters of ASCII here, eight at a time, all others the long way.
    private func cased(_ text: TextRef, upper: Bool, _ mapping: CaseMapping = .full) -> TextRef {
        let others: UInt64 = 0x8080_8080_8080_8080
        if text.isInline {
            if (text.head >> 32 | text.tail) & others != 0 { return long(text, upper, mapping) }
            let length = text.head & 0xFFFF_FFFF
            return TextRef(head: length | Self.cased(text.head & ~0xFFFF_FFFF, upper), tail: Self.cased(text.tail, upper))
        }
        let (count, bytes) = (text.count, text.far)
        let place = scratch.take(count)
        // The last word overlaps the one before: no byte beyond the text is read.
        var index = 0
        while index < count {
            let at = min(index, count - 8)
            let word = bytes.word(at, as: UInt64.self)
            if word & others != 0 { return long(text, upper, mapping) }
            place.store(Self.cased(word, upper), at: at)
            index += 8
        }
        return TextRef.over(place, count: count)
    }

    /// A SELECT maps one character to one. In capitals "ß" is "SS" in full, "ẞ" for DuckDB, and itself for PostgreSQL.
    private enum CaseMapping { case full, simple, postgres }

    private func long(_ text: TextRef, _ upper: Bool, _ mapping: CaseMapping) -> TextRef {
        if mapping == .full { return scratch.text(upper ? text.string.uppercased() : text.string.lowercased()) }
        var mapped = String.UnicodeScalarView()
        for scalar in text.string.unicodeScalars {
            var image = upper ? scalar.properties.uppercaseMapping : scalar.properties.lowercaseMapping
            if image.unicodeScalars.count > 1 {
                let sharpS: String = mapping == .postgres ? "ß" : "ẞ"
                image = scalar == "ß" ? sharpS : scalar == "İ" ? "i" : scalar.properties.titlecaseMapping
            }
            // DuckDB's tables are those of Unicode 15.
            let isKnown = scalar.isASCII || image.unicodeScalars.allSatisfy { $0.properties.age?.major ?? 0 <= 15 }
            mapped += (image.unicodeScalars.count == 1 && isKnown ? image : String(scalar)).unicodeScalars
        }
        return scratch.text(String(mapped))
    }

    /// Eight bytes of ASCII: the high bit of a byte tells whether it is a letter of the other case, which 32 is added to or taken from.
    @inline(__always)
    private static func cased(_ word: UInt64, _ upper: Bool) -> UInt64 {
        let ones: UInt64 = 0x0101_0101_0101_0101
        let first: UInt64 = upper ? 97 : 65
        let isLetter = (word + (128 - first) * ones) ^ (word + (127 - first - 25) * ones)
        return word ^ (isLetter & 0x8080_8080_8080_8080) >> 2
    }

    private func trimmed(_ text: TextRef, left: Bool, right: Bool) -> TextRef {
        var low = 0
        var high = text.count
        if left { while low < high && text.byte(low) == 32 { low += 1 } }
        if right { while high > low && text.byte(high - 1) == 32 { high -= 1 } }
        return low == 0 && high == text.count ? text : text.slice(low..<high)
    }

    private func matches(_ needle: TextRef, _ text: TextRef, at start: Int) -> Bool {
        if start < 0 || start + needle.count > text.count { return false }
        return text.withBytes { bytes in needle.withBytes { unsafe memcmp(bytes.base + start, $0.base, needle.count) == 0 } }
    }

    /// Where a text begins in another from `start` on, -1 where it does not.
    private func find(_ needle: TextRef, in text: TextRef, from start: Int = 0) -> Int {
        if needle.count > text.count - start { return -1 }
        if needle.count == 1 {
            let byte = needle.byte(0)
            return text.withBytes { bytes in
                var index = start
                while index < text.count && bytes.load(index, as: UInt8.self) != byte { index += 1 }
                return index < text.count ? index : -1
            }
        }
        return text.withBytes { bytes in
            needle.withBytes { wanted in
                guard let found = unsafe lbx_find(bytes.base + start, text.count - start, wanted.base, needle.count) else { return -1 }
                return unsafe UnsafeRawPointer(found) - UnsafeRawPointer(bytes.base)
            }
        }
    }

    /// `%` any run of bytes, `_` one character. Goes back to the last `%` alone, and from there to the next byte that may go on.
    private func isLike(_ text: TextRef, _ pattern: TextRef) -> Bool {
        text.withBytes { bytes in pattern.withBytes { isLike(bytes, text.count, $0, pattern.count) } }
    }

    private func isLike(_ text: Memory, _ textCount: Int, _ pattern: Memory, _ patternCount: Int) -> Bool {
        let (any, one) = (UInt8(ascii: "%"), UInt8(ascii: "_"))
        var (at, place) = (0, 0)
        var (retryPlace, retryAt) = (-1, 0)
        while at < textCount {
            let wanted = place < patternCount ? pattern.load(place, as: UInt8.self) : any
            if place < patternCount && wanted == any {
                place += 1
                (retryPlace, retryAt) = (place, at)
            } else if place < patternCount && wanted == one {
                at += 1
                while at < textCount && text.load(at, as: UInt8.self) & 0xC0 == 0x80 { at += 1 }
                place += 1
            } else if place < patternCount && wanted == text.load(at, as: UInt8.self) {
                at += 1
                place += 1
            } else if retryPlace >= 0 {
                if retryPlace == patternCount { return true }
                let next = pattern.load(retryPlace, as: UInt8.self)
                retryAt += 1
                if next != one && next != any { while retryAt < textCount && text.load(retryAt, as: UInt8.self) != next { retryAt += 1 } }
                (at, place) = (retryAt, retryPlace)
            } else {
                return false
            }
        }
        while place < patternCount && pattern.load(place, as: UInt8.self) == any { place += 1 }
        return place == patternCount
    }

    /// Characters from a 1-based start; negative starts count from the end. `c` holds the length.
    private func substring(_ row: Int, _ instruction: Instruction, _ count: Int) {
        let text = registers[Int(instruction.a)].texts[row]
        let length = registers[Int(instruction.c)]
        if length.isNull(row) { return setNull(row, instruction, count) }
        let total = Int64(characters(text))
        var start = registers[Int(instruction.b)].ints[row]
        start = start > 0 ? start - 1 : start < 0 ? max(total + start, start + total) : -1
        let end = start.addingReportingOverflow(length.ints[row])
        let low = max(start, 0)
        let high = min(end.overflow ? total : max(end.partialValue, 0), total)
        let out = registers[Int(instruction.out)]
        guard low < high else {
            out.texts[row] = .empty
            return
        }
        out.texts[row] = text.slice(byteOffset(text, Int(low))..<byteOffset(text, Int(high)))
    }

    private func byteOffset(_ text: TextRef, _ character: Int) -> Int {
        var seen = -1
        for index in 0..<text.count where text.byte(index) & 0xC0 != 0x80 {
            seen += 1
            if seen == character { return index }
        }
        return text.count
    }

    private func replace(_ row: Int, _ instruction: Instruction, _ count: Int) {
        let text = registers[Int(instruction.a)].texts[row]
        let needle = registers[Int(instruction.b)].texts[row]
        let with = registers[Int(instruction.c)]
        if with.isNull(row) { return setNull(row, instruction, count) }
        let out = registers[Int(instruction.out)]
        if needle.count == 0 || find(needle, in: text) < 0 {
            out.texts[row] = text
            return
        }
        let other = with.texts[row]
        var found = 0
        var at = 0
        while at < text.count {
            let isThere = matches(needle, text, at: at)
            found += isThere ? 1 : 0
            at += isThere ? needle.count : 1
        }
        let place = scratch.take(max(text.count + found * (other.count - needle.count), 1))
        var length = 0
        at = 0
        while at < text.count {
            if matches(needle, text, at: at) {
                other.copy(to: place.advanced(by: length))
                length += other.count
                at += needle.count
            } else {
                place.store(text.byte(at), at: length)
                length += 1
                at += 1
            }
        }
        out.texts[row] = TextRef.over(place, count: length)
    }

    /// The part between separators, counted from 1, or from the end where negative; empty where there are fewer.
    private func splitPart(_ row: Int, _ instruction: Instruction, _ count: Int) {
        let text = registers[Int(instruction.a)].texts[row]
        let separator = registers[Int(instruction.b)].texts[row]
        let places = registers[Int(instruction.c)]
        if places.isNull(row) { return setNull(row, instruction, count) }
        let out = registers[Int(instruction.out)]
        var wanted = places.ints[row]
        if separator.count == 0 { return splitCharacters(text, wanted, row, out) }
        if wanted < 0 { wanted += parts(text, separator) + 1 } else if wanted == 0 { wanted = 1 }
        out.texts[row] = .empty
        var start = 0
        while wanted > 0 {
            let next = find(separator, in: text, from: start)
            if wanted == 1 { out.texts[row] = text.slice(start..<(next < 0 ? text.count : next)) }
            if next < 0 { return }
            start = next + separator.count
            wanted -= 1
        }
    }

    /// Without a separator each character is a part.
    private func splitCharacters(_ text: TextRef, _ place: Int64, _ row: Int, _ out: Vector) {
        let total = Int64(characters(text))
        let index = place > 0 ? place - 1 : total + place
        guard place != 0, index >= 0, index < total else {
            out.texts[row] = .empty
            return
        }
        out.texts[row] = text.slice(byteOffset(text, Int(index))..<byteOffset(text, Int(index) + 1))
    }

    private func parts(_ text: TextRef, _ separator: TextRef) -> Int64 {
        var parts: Int64 = 1
        var at = 0
        while separator.count > 0 && at + separator.count <= text.count {
            let isThere = matches(separator, text, at: at)
            parts += isThere ? 1 : 0
            at += isThere ? separator.count : 1
        }
        return parts
    }
}
