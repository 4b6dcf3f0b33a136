/// RFC 3986, section 2.1.
package enum PercentEncoding {
    /// Encodes all but the unreserved characters and those of `keeping`.
    package static func encoded(_ text: String, keeping: String = "") -> String {
        let signs: [UInt8] = Array(("-._~" + keeping).utf8)
        return encoded(text.utf8) { $0 &- 48 < 10 || ($0 | 32) &- 97 < 26 || signs.contains($0) }
    }

    package static func encoded(_ bytes: some Sequence<UInt8>, isPlain: (UInt8) -> Bool) -> String {
        bytes.map { byte -> String in
            if isPlain(byte) { return String(Unicode.Scalar(byte)) }
            return (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
        }.joined()
    }

    /// Returns nil where an escape is broken, or the result is not UTF-8.
    package static func decoded(_ text: Substring) -> String? {
        let (bytes, isValid): ([UInt8], Bool) = decode(text)
        return isValid ? String(validating: bytes, as: UTF8.self) : nil
    }

    /// Keeps a percent sign that begins no escape, as paths and connection URIs need it.
    package static func lenientlyDecoded(_ text: String) -> String {
        text.utf8.contains(UInt8(ascii: "%")) ? String(decoding: decode(text[...]).bytes, as: UTF8.self) : text
    }

    private static func decode(_ text: Substring) -> (bytes: [UInt8], isValid: Bool) {
        func digit(_ byte: UInt8?) -> Int? { byte.flatMap { Character(Unicode.Scalar($0)).hexDigitValue } }
        var (bytes, isValid): ([UInt8], Bool) = ([], true)
        var rest: ArraySlice<UInt8> = ArraySlice(text.utf8)
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "%"), let high = digit(rest.first), let low = digit(rest.dropFirst().first) {
                bytes.append(UInt8(high << 4 | low))
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte)
                isValid = isValid && byte != UInt8(ascii: "%")
            }
        }
        return (bytes, isValid)
    }
}
