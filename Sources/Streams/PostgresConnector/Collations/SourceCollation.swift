/// How one of the source's collations differs from text here, which is compared by its UTF-8 bytes, and changes case
/// by Unicode's simple mapping.
struct SourceCollation {
    enum LetterCase { case unicode, ascii, other }

    /// The order of their bytes is that of code points.
    private static let orderedEncodings = ["UTF8", "SQL_ASCII", "LATIN1"]

    var oid: String = ""
    let name: String
    let ordersBytes: Bool
    let equatesBytes: Bool
    let letterCase: LetterCase

    /// `provider` is `c` for the C library, `i` for ICU and `b` for PostgreSQL's own, whose locale is in `order` and
    /// `characters` alike.
    init(provider: String, order: String, characters: String, isDeterministic: Bool, encoding: String) {
        func language(_ locale: String) -> Substring { locale.prefix { !"._-@".contains($0) } }
        (name, equatesBytes) = (order, isDeterministic)
        let isPlain = provider == "b" || provider == "c" && ["C", "POSIX"].contains(language(order))
        ordersBytes = isPlain && Self.orderedEncodings.contains(encoding)
        if provider != "i", ["C", "POSIX"].contains(characters) {
            letterCase = .ascii
        } else {
            // ICU and PG_UNICODE_FAST map one letter to several; Turkic languages have two kinds of I.
            let isSimple = provider == "c" || provider == "b" && characters != "PG_UNICODE_FAST"
            let isTurkic = ["tr", "az", "crh", "ku", "tt"].contains(language(characters))
            letterCase = isSimple && !isTurkic && encoding == "UTF8" ? .unicode : .other
        }
    }
}
