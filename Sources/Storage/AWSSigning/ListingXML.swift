/// As much of XML as the listings of object stores use.
package enum ListingXML {
    /// What is between the brackets of each tag, and the text that follows it.
    package static func tags(in xml: [UInt8]) -> [(tag: String, text: ArraySlice<UInt8>)] {
        xml.split(separator: UInt8(ascii: "<")).compactMap { element in
            element.firstIndex(of: UInt8(ascii: ">")).map { end in
                (String(decoding: element[..<end], as: UTF8.self), element[(end + 1)...])
            }
        }
    }

    private static let entities: [Substring: String] = ["amp": "&", "lt": "<", "gt": ">", "quot": "\"", "apos": "'"]

    package static func unescaped(_ bytes: ArraySlice<UInt8>) -> String {
        let pieces = bytes.split(separator: UInt8(ascii: "&"), omittingEmptySubsequences: false)
        var text = String(decoding: pieces[0], as: UTF8.self)
        for piece in pieces.dropFirst() {
            let end = piece.firstIndex(of: UInt8(ascii: ";")) ?? piece.endIndex
            let name = String(decoding: piece[..<end], as: UTF8.self)
            let number = name.hasPrefix("#x") ? UInt32(name.dropFirst(2), radix: 16) : UInt32(name.dropFirst())
            text += entities[name[...]] ?? number.flatMap { Unicode.Scalar($0) }.map { String($0) } ?? ""
            text += String(decoding: piece[end...].dropFirst(), as: UTF8.self)
        }
        return text
    }
}
