/// What a number format makes of a cell's number (ECMA-376, part 1, sections 18.8.30 and 18.8.31).
enum CellFormat {
    case number, date, time, timestamp, duration

    init(builtIn id: Int) {
        self =
            switch id {
            case 14...17, 27...31, 36, 50...58, 71...74, 81: .date
            case 18...21, 32...35, 45, 47, 75, 76, 78, 80: .time
            case 22, 77: .timestamp
            case 46, 79: .duration
            default: .number
            }
    }

    /// Quoted text and the character after `\`, `_` or `*` are literal. Brackets hold a colour, a condition, a locale
    /// or a unit of elapsed time.
    init(code: String) {
        var (rest, letters, isElapsed): (Substring, Set<Character>, Bool) = (code.lowercased()[...], [], false)
        while let character = rest.popFirst() {
            if character == "\"" || character == "[" {
                let enclosed = rest.prefix { $0 != (character == "[" ? "]" : "\"") }
                rest = rest[enclosed.endIndex...].dropFirst()
                if character == "[", Set(enclosed).count == 1, enclosed.allSatisfy("hms".contains) { isElapsed = true }
            } else if "\\_*".contains(character) {
                rest = rest.dropFirst()
            } else {
                letters.insert(character)
            }
        }
        let (hasDay, hasTime) = (!letters.isDisjoint(with: "dy"), !letters.isDisjoint(with: "hs"))
        if isElapsed {
            self = .duration
        } else if letters.contains("#") {
            self = .number
        } else if hasTime {
            self = hasDay ? .timestamp : .time
        } else {
            self = hasDay || letters.contains("m") ? .date : .number
        }
    }
}
