// strftime: times as texts by a constant format, digits written where they stand. Times that lie in one unit of the finest part have one text.

extension Program {
    /// `a` are times, `b` has the format in each row; `aux` is the finest part in microseconds.
    func formatTimes(_ instruction: Instruction, _ count: Int) {
        let out = registers[Int(instruction.out)]
        let times = registers[Int(instruction.a)].ints
        let format = registers[Int(instruction.b)].texts[0]
        var (low, high) = (Int64.max, Int64.min)
        var text = TextRef.empty
        for row in 0..<count where !out.isNull(row) {
            let time = times[row]
            if time < low || time >= high {
                low = floorDivide(time, instruction.aux) &* instruction.aux
                high = low &+ instruction.aux
                text = formatted(time, format)
            }
            out.texts[row] = text
        }
    }

    private func formatted(_ micros: Int64, _ format: TextRef) -> TextRef {
        let days = floorDivide(micros, 86_400_000_000)
        let (year, month, day) = Civil.date(days)
        let second = Int((micros &- days &* 86_400_000_000) / 1_000_000)
        // No part is longer than a year's digits and sign.
        let place = scratch.take(format.count * 10 + 1)
        var length = 0
        var index = 0
        while index < format.count {
            var byte = format.byte(index)
            index += 1
            if byte == UInt8(ascii: "%") {
                byte = format.byte(index)
                index += 1
                switch byte {
                case UInt8(ascii: "Y"):
                    if year < 0 { write(UInt8(ascii: "-"), place, &length) }
                    write(abs(year), digits: year < 0 ? 1 : 4, place, &length)
                    continue
                case UInt8(ascii: "m"): write(month, digits: 2, place, &length)
                case UInt8(ascii: "d"): write(day, digits: 2, place, &length)
                case UInt8(ascii: "H"): write(second / 3_600, digits: 2, place, &length)
                case UInt8(ascii: "M"): write(second / 60 % 60, digits: 2, place, &length)
                case UInt8(ascii: "S"): write(second % 60, digits: 2, place, &length)
                case UInt8(ascii: "j"): write(Int(days - Civil.days(year, 1, 1)) + 1, digits: 3, place, &length)
                default: write(byte, place, &length)
                }
                continue
            }
            write(byte, place, &length)
        }
        return TextRef.over(place, count: length)
    }

    private func write(_ byte: UInt8, _ place: Memory, _ length: inout Int) {
        place.store(byte, at: length)
        length += 1
    }

    /// At least so many digits.
    private func write(_ number: Int, digits: Int, _ place: Memory, _ length: inout Int) {
        var width = digits
        var bound = digits == 1 ? 10 : digits == 2 ? 100 : digits == 3 ? 1_000 : 10_000
        while number >= bound {
            width += 1
            bound *= 10
        }
        var rest = number
        var at = length + width
        while at > length {
            at -= 1
            place.store(UInt8(truncatingIfNeeded: 48 + rest % 10), at: at)
            rest /= 10
        }
        length += width
    }
}
