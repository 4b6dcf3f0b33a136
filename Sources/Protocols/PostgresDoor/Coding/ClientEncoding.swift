// Clients that do not speak UTF-8: what they send becomes UTF-8 before it is read, and what is sent to them becomes theirs when the output buffer
// leaves. Everything in between knows one encoding. Those here have one byte a character; its lower half is ASCII.
internal import Base
internal import Columnar
internal import Doorway
internal import Reactor
internal import ValueFormats

struct ClientEncoding {
    let name: String
    /// What the bytes from 128 on mean; 0 is none.
    private let upper: [Unicode.Scalar]
    private let bytes: [Unicode.Scalar: UInt8]

    /// nil for UTF8, and for names that the settings do not take.
    init?(_ name: String) {
        guard name == "LATIN1" || Self.tables[name] != nil else { return nil }
        self.name = name
        var upper = (128...255).compactMap { Unicode.Scalar(UInt32($0)) }
        if let (first, letters) = Self.tables[name] { upper.replaceSubrange((first - 128)..., with: letters.unicodeScalars) }
        self.upper = upper
        bytes = Dictionary(upper.enumerated().filter { $0.element.value != 0 }.map { ($0.element, UInt8($0.offset + 128)) }) { first, _ in first }
    }

    private static let tables: [String: (Int, String)] = [
        "LATIN2": (0xA0, "\u{a0}Ą˘Ł¤ĽŚ§¨ŠŞŤŹ\u{ad}ŽŻ°ą˛ł´ľśˇ¸šşťź˝žżŔÁÂĂÄĹĆÇČÉĘËĚÍÎĎĐŃŇÓÔŐÖ×ŘŮÚŰÜÝŢßŕáâăäĺćçčéęëěíîďđńňóôőö÷řůúűüýţ˙"),
        "LATIN9": (0xA0, "\u{a0}¡¢£€¥Š§š©ª«¬\u{ad}®¯°±²³Žµ¶·ž¹º»ŒœŸ¿ÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏÐÑÒÓÔÕÖ×ØÙÚÛÜÝÞßàáâãäåæçèéêëìíîïðñòóôõö÷øùúûüýþÿ"),
        "WIN1250": (
            0x80,
            "€\u{0}‚\u{0}„…†‡\u{0}‰Š‹ŚŤŽŹ\u{0}‘’“”•–—\u{0}™š›śťžź\u{a0}ˇ˘Ł¤Ą¦§¨©Ş«¬\u{ad}®Ż°±˛ł´µ¶·¸ąş»Ľ˝ľżŔÁÂĂÄĹĆÇČÉĘËĚÍÎĎĐŃŇÓÔŐÖ×ŘŮÚŰÜÝŢßŕáâăäĺćçčéęëěíîďđńňóôőö÷řůúűüýţ˙"
        ),
        "WIN1251": (
            0x80, "ЂЃ‚ѓ„…†‡€‰Љ‹ЊЌЋЏђ‘’“”•–—\u{0}™љ›њќћџ\u{a0}ЎўЈ¤Ґ¦§Ё©Є«¬\u{ad}®Ї°±Ііґµ¶·ё№є»јЅѕїАБВГДЕЖЗИЙКЛМНОПРСТУФХЦЧШЩЪЫЬЭЮЯабвгдежзийклмнопрстуфхцчшщъыьэюя"
        ),
        "WIN1252": (
            0x80,
            "€\u{0}‚ƒ„…†‡ˆ‰Š‹Œ\u{0}Ž\u{0}\u{0}‘’“”•–—˜™š›œ\u{0}žŸ\u{a0}¡¢£¤¥¦§¨©ª«¬\u{ad}®¯°±²³´µ¶·¸¹º»¼½¾¿ÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏÐÑÒÓÔÕÖ×ØÙÚÛÜÝÞßàáâãäåæçèéêëìíîïðñòóôõö÷øùúûüýþÿ"
        ),
    ]

    func decoded(_ given: [UInt8]) throws(LeibrixError) -> [UInt8] {
        guard given.contains(where: { $0 > 127 }) else { return given }
        var text = String.UnicodeScalarView()
        for byte in given {
            guard byte > 127 else {
                text.append(Unicode.Scalar(byte))
                continue
            }
            let scalar = upper[Int(byte) - 128]
            guard scalar.value != 0 else {
                throw LeibrixError(
                    .invalidValue, "character with byte sequence 0x\(String(byte, radix: 16)) in encoding \"\(name)\" has no equivalent in encoding \"UTF8\"",
                    hint: "SET client_encoding to what the client sends.", sqlState: "22P05")
            }
            text.append(scalar)
        }
        return Array(String(text).utf8)
    }

    /// What is not UTF-8 stays as it is. Throws for a character that the client has no byte for.
    func encoded(_ given: [UInt8]) throws(LeibrixError) -> [UInt8] {
        guard given.contains(where: { $0 > 127 }), let text = String(validating: given, as: UTF8.self) else { return given }
        var result: [UInt8] = []
        result.reserveCapacity(given.count)
        for scalar in text.unicodeScalars {
            if scalar.value < 128 {
                result.append(UInt8(scalar.value))
            } else if let byte = bytes[scalar] {
                result.append(byte)
            } else {
                let sequence = Array(String(scalar).utf8).map { "0x" + String($0, radix: 16) }.joined(separator: " ")
                throw LeibrixError(
                    .invalidValue, "character with byte sequence \(sequence) in encoding \"UTF8\" has no equivalent in encoding \"\(name)\"",
                    hint: "SET client_encoding TO 'UTF8'.", sqlState: "22P05")
            }
        }
        return result
    }
}

/// Messages on their way to such a client.
struct OutputRecoder {
    let encoding: ClientEncoding
    /// After a row that cannot be told the client, the rest of its statement is left out.
    private var skips = false

    /// The portals that have run since the buffer last left, each with the byte from which the rows are its own.
    private var runs: [(offset: Int, portal: Portal)] = []
    /// Of the rows at hand; a cell of the text format counts as a varchar.
    private var cellTypes: [DataType] = []

    init(_ encoding: ClientEncoding) { self.encoding = encoding }

    mutating func expectRows(of portal: Portal, from offset: Int) {
        runs.removeAll { $0.offset >= offset }
        runs.append((offset, portal))
    }

    private mutating func advance(to offset: Int) {
        guard let count = runs.lastIndex(where: { $0.offset <= offset }).map({ $0 + 1 }) else { return }
        let portal: Portal = runs[count - 1].portal
        cellTypes = zip(portal.statement.columns, portal.formats).map { $1 == .binary ? $0.type : .varchar }
        runs.removeFirst(count)
    }

    mutating func recode(_ output: ByteBuffer) {
        defer { advance(to: .max) }
        let given = output.bytes(at: 0, count: output.count)
        guard skips || given.contains(where: { $0 > 127 }) else { return }
        output.truncate(to: 0)
        var next = 0
        while next + 5 <= given.count {
            let length = given[(next + 1)..<(next + 5)].reduce(0) { $0 << 8 | Int($1) }
            let body = Array(given[(next + 5)..<(next + 1 + length)])
            advance(to: next)
            write(given[next], body, to: output)
            next += 1 + length
        }
    }

    private mutating func write(_ type: UInt8, _ body: [UInt8], to output: ByteBuffer) {
        if skips {
            if type == UInt8(ascii: "D") || type == UInt8(ascii: "d") { return }
            skips = false
            if type == UInt8(ascii: "C") || type == UInt8(ascii: "c") || type == UInt8(ascii: "s") { return }
        }
        do throws(LeibrixError) {
            let body = try recoded(type, body)
            output.append(type)
            output.append(integer: Int32(body.count + 4))
            output.append(bytes: body)
        } catch {
            output.report(error, .error)
            skips = true
        }
    }

    private func recoded(_ type: UInt8, _ body: [UInt8]) throws(LeibrixError) -> [UInt8] {
        switch type {
        case UInt8(ascii: "D"): return try row(body)
        case UInt8(ascii: "T"): return try columns(body)
        case UInt8(ascii: "d"): return try encoding.encoded(body)
        case UInt8(ascii: "E"), UInt8(ascii: "N"):
            // An error must reach its client: what it has no letter for becomes a question mark.
            return (try? encoding.encoded(body)) ?? body.compactMap { $0 < 128 ? $0 : $0 & 0xC0 == 0x80 ? nil : UInt8(ascii: "?") }
        default: return body
        }
    }

    /// int16 columns · for each: int32 length (-1 is NULL) · bytes
    private func row(_ body: [UInt8]) throws(LeibrixError) -> [UInt8] {
        try BinaryTexts(convert: encoding.encoded).cells(body, from: 2) {
            $0 < cellTypes.count ? cellTypes[$0] : .varchar
        }
    }

    /// int16 columns · for each: its name and a zero · 18 bytes of numbers
    private func columns(_ body: [UInt8]) throws(LeibrixError) -> [UInt8] {
        var result = Array(body.prefix(2))
        var next = 2
        while next < body.count, let end = body[next...].firstIndex(of: 0) {
            result += try encoding.encoded(Array(body[next..<end])) + body[end..<min(end + 19, body.count)]
            next = end + 19
        }
        return result
    }
}
