// Windows-1252, and whether a file can only be in it. Any bytes decode in it, so the evidence is what they would say:
// few letters in a row, all from one language's alphabet, and signs where signs stand. Cyrillic, Greek and East Asian
// text has long runs; Central European, DOS and Macintosh text gives mixed alphabets, or signs inside words.
internal import Base

enum WesternText {
    static let name = "windows-1252"

    /// The characters 0x80 to 0x9F. All others have their numbers in Unicode.
    private static let extras = Array("€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8D}Ž\u{8F}\u{90}‘’“”•–—˜™š›œ\u{9D}žŸ".unicodeScalars)
    /// The first has the letters that the Central European and Turkish code pages have in the same places.
    private static let alphabets = [
        "áâäçéëíîóôöúüß", "àâçéèêëîïôœùûüÿ", "áéíñóúü", "áàâãçéêíóôõúü", "àèéìíòóùú", "àçèéíïòóúü", "åæøéü", "åäöéü",
        "äöüßéàèçâêô",
    ].map { Set(($0 + $0.uppercased()).unicodeScalars) }
    private static let signs = Set("€„…‘“”•™£§©«®°±²µ·»¼½¿¡ºª×".unicodeScalars)
    private static let joiners = Set("’´–—\u{A0}\u{AD}".unicodeScalars)
    private static let runMax = 3

    private static func scalar(_ byte: UInt8) -> Unicode.Scalar {
        (0x80..<0xA0).contains(byte) ? extras[Int(byte) - 0x80] : Unicode.Scalar(byte)
    }

    static func decode(_ bytes: [UInt8], into text: inout [UInt8]) {
        for byte in bytes {
            if byte < 0x80 { text.append(byte) } else { UTF8.encode(scalar(byte)) { text.append($0) } }
        }
    }

    static func isCertain(_ input: ByteInput) throws(LeibrixError) -> Bool {
        var letters: Set<Unicode.Scalar> = []
        var (run, previous, isAfterSignInWord): (Int, UInt8, Bool) = (0, 0, false)
        while let chunk = try input.next() {
            for byte in chunk {
                defer { previous = byte }
                if isAfterSignInWord, byte.isLetter { return false }
                isAfterSignInWord = false
                guard byte >= 0x80 else {
                    run = 0
                    continue
                }
                run += 1
                // Â or Ã before a continuation byte is UTF-8 in a file of mixed encodings.
                guard run <= runMax, !(previous & 0xFE == 0xC2 && byte < 0xC0) else { return false }
                let character = scalar(byte)
                if signs.contains(character) {
                    isAfterSignInWord = previous.isLetter
                } else if !joiners.contains(character) {
                    letters.insert(character)
                }
            }
        }
        return alphabets.contains { letters.isSubset(of: $0) }
    }
}
