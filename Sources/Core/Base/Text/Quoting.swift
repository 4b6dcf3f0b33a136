// Texts in quotes. Whoever reads them looks at bytes, so these do, too: as a Character, a quote with an accent behind it, or an Arabic number sign in
// front, is no quote to Swift, and would be left to end the text.

/// A string constant of SQL.
package func sqlString(_ text: String) -> String { text.enclosed(in: "'") }

/// A name of SQL, always in quotes.
package func sqlIdentifier(_ name: String) -> String { name.enclosed(in: "\"") }

/// A name of SQL, in quotes unless it is lower-case letters, digits and underscores. Keywords are the caller's to mind.
package func sqlIdentifierIfNeeded(_ name: String) -> String {
    let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
    guard let first = name.utf8.first, !digits.contains(first) else { return sqlIdentifier(name) }
    return name.utf8.allSatisfy { (0x61...0x7A).contains($0) || $0 == 0x5F || digits.contains($0) } ? name : sqlIdentifier(name)
}

extension String {
    /// Between two marks, which are doubled inside: SQL's way, and CSV's.
    package func enclosed(in mark: Unicode.Scalar) -> String { "\(mark)\(preceding([mark], with: mark))\(mark)" }

    /// Between two marks, with a backslash before each mark and backslash inside: the way of connection texts.
    package func enclosedWithBackslashes(in mark: Unicode.Scalar) -> String { "\(mark)\(preceding([mark, "\\"], with: "\\"))\(mark)" }

    /// The text with `escape` before each of `marks`.
    package func preceding(_ marks: [Unicode.Scalar], with escape: Unicode.Scalar) -> String {
        guard unicodeScalars.contains(where: marks.contains) else { return self }
        var text = ""
        for scalar in unicodeScalars {
            if marks.contains(scalar) { text.unicodeScalars.append(escape) }
            text.unicodeScalars.append(scalar)
        }
        return text
    }

    /// What stands behind the first `open` and before the last `close` that follows it, and the rest behind that: for messages that quote a client's text.
    package func enclosed(by open: String, andLast close: String) -> (inside: String, rest: String)? {
        guard let start = unicodeScalars.firstRange(of: open.unicodeScalars) else { return nil }
        let behind = unicodeScalars[start.upperBound...]
        return behind.ranges(of: close.unicodeScalars).last.map { (String(behind[..<$0.lowerBound]), String(behind[$0.upperBound...])) }
    }

    /// The parts that are not empty between separators, whatever stands beside those.
    package func parts(between separator: Unicode.Scalar) -> [String] { unicodeScalars.split(separator: separator).map { String($0) } }
}
