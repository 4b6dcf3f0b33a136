// Dates that can be read in one way only, though not written as ISO 8601 has them: 2024/01/31, 2024.01.31, 31 Jan 2024, 31-Jan-2024, January 31, 2024.
// Which of two numbers is the day has to be said.

package enum DateSpelling {
    private static let months = ["january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november", "december"]
    private static let between: Set<Character> = ["/", "-", ".", ",", " "]

    /// The text with its date as 2024-01-31, and whatever stands behind it as it was; nil for what is no such date.
    package static func iso(_ text: String, isDayFirst: Bool? = nil) -> String? {
        var rest = text.drop { $0 == " " }
        var words: [Substring] = []
        for index in 0..<3 {
            let isNumber = rest.first?.isNumber ?? false
            let word = rest.prefix { $0.isASCII && (isNumber ? $0.isNumber : $0.isLetter) }
            guard !word.isEmpty else { return nil }
            words.append(word)
            rest = rest[word.endIndex...]
            if index < 2 {
                guard let mark = rest.first, between.contains(mark) else { return nil }
                rest = rest.drop { between.contains($0) }
            }
        }
        guard rest.isEmpty || rest.first == " " || rest.first == "T" || rest.first == ",", let date = date(words, isDayFirst) else { return nil }
        return date + (rest.first == "," ? rest.dropFirst() : rest)
    }

    private static func date(_ words: [Substring], _ isDayFirst: Bool?) -> String? {
        let named = words.firstIndex { $0.first?.isLetter ?? false }
        let isYearFirst = words[0].count == 4 && named != 0
        let year = isYearFirst ? words[0] : words[2]
        guard year.count == 4, Int(year) != nil else { return nil }
        let others = isYearFirst ? [words[1], words[2]] : [words[0], words[1]]
        let month: Int?
        let day: Substring
        if let place = others.firstIndex(where: { $0.first?.isLetter ?? false }) {
            month = self.month(others[place])
            day = others[1 - place]
        } else if isYearFirst {
            month = Int(others[0])
            day = others[1]
        } else {
            guard let isDayFirst else { return nil }
            month = Int(others[isDayFirst ? 1 : 0])
            day = others[isDayFirst ? 0 : 1]
        }
        guard let month, let number = Int(day), day.count <= 2 else { return nil }
        return "\(year)-\(padded(month))-\(padded(number))"
    }

    private static func padded(_ number: Int) -> String { number < 10 ? "0\(number)" : "\(number)" }

    private static func month(_ word: Substring) -> Int? {
        let folded = word.lowercased()
        guard folded.count >= 3 else { return nil }
        return months.firstIndex { $0 == folded || folded.count == 3 && $0.hasPrefix(folded) || folded == "sept" && $0 == "september" }.map { $0 + 1 }
    }
}
