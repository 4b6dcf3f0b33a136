// Messages as JSON, in the form that protocol buffers define for it ("ProtoJSON"), but with the names of the .proto files and with whole numbers as numbers. What is
// 0, false or empty is left out, unless the field tells that it was given.
internal import Base

extension ProtoSchema {
    // MARK: Reading

    /// No message here holds others of its own type: there is no end of depth to look for.
    func decode(_ bytes: ArraySlice<UInt8>, as name: String) throws(LeibrixError) -> JSON {
        let message = messages[name] ?? Message()
        var values: [Int: [JSON]] = [:]
        var reader = WireReader(bytes)
        while let (number, value) = try reader.next() {
            // Fields of later versions.
            guard let field = message.fields.first(where: { $0.number == number }) else { continue }
            values[number, default: []] += try decode(value, field)
        }
        return .object(
            message.fields.compactMap { field in
                guard let found = values[field.number], let last = found.last else { return nil }
                if isMap(field) {
                    // The last entry of a key counts.
                    let entries = found.compactMap { entry in entry["key"]?.string.map { JSON.Member($0, entry["value"] ?? "") } }
                    return JSON.Member(field.name, .object(entries))
                }
                return JSON.Member(field.name, field.isRepeated ? .array(found) : last)
            })
    }

    private func isMap(_ field: Field) -> Bool {
        guard field.isRepeated, case .message(let name) = field.kind else { return false }
        return messages[name]?.isEntry ?? false
    }

    private func decode(_ value: WireReader.Value, _ field: Field) throws(LeibrixError) -> [JSON] {
        switch (value, field.kind) {
        case (.number(let number), _):
            guard let value = scalar(number, field.kind) else { break }
            return [value]
        case (.eight(let bits), .double): return [.number(Double(bitPattern: bits))]
        case (.bytes(let bytes), .string):
            guard let text = String(validating: bytes, as: UTF8.self) else { throw WireReader.malformed("\(field.name) is no UTF-8") }
            return [.string(text)]
        case (.bytes(let bytes), .bytes): return [.string(Base64.encode(Array(bytes)))]
        case (.bytes(let bytes), .message(let name)): return [try decode(bytes, as: name)]
        case (.bytes(let bytes), _) where field.isRepeated:
            // Numbers of one field in a row.
            var reader = WireReader(bytes)
            var values: [JSON] = []
            while !reader.isAtEnd {
                if field.kind == .double {
                    values.append(.number(Double(bitPattern: try reader.fixed(8))))
                } else {
                    values.append(scalar(try reader.number(), field.kind) ?? .null)
                }
            }
            return values
        default: break
        }
        throw WireReader.malformed("\(field.name) has the form of another type")
    }

    private func scalar(_ number: UInt64, _ kind: Kind) -> JSON? {
        switch kind {
        case .bool: .bool(number != 0)
        case .signed: .integer(Int64(bitPattern: number))
        case .unsigned: .integer(Int64(clamping: number))
        case .enumeration(let name): .string(enumerations[name]?.first { $0.number == Int64(bitPattern: number) }?.name ?? String(number))
        default: nil
        }
    }

    // MARK: Writing

    /// Members that the message does not have are left out.
    func encode(_ json: JSON, as name: String) -> [UInt8] {
        var writer = WireWriter()
        for field in messages[name]?.fields ?? [] {
            guard let value = json[field.name], !value.isNull else { continue }
            if isMap(field) {
                for member in value.members ?? [] { encode(["key": .string(member.name), "value": member.value], field, &writer) }
            } else if field.isRepeated {
                for item in value.array ?? [] { encode(item, field, &writer) }
            } else if field.hasPresence || !isEmpty(value, field.kind) {
                encode(value, field, &writer)
            }
        }
        return writer.bytes
    }

    private func isEmpty(_ value: JSON, _ kind: Kind) -> Bool {
        switch kind {
        case .bool: value.bool != true
        case .double: value.double == 0
        case .signed, .unsigned: value.integer == 0
        case .string, .bytes: value.string == ""
        case .enumeration(let name): number(value, name) == 0
        case .message: false
        }
    }

    private func number(_ value: JSON, _ enumeration: String) -> Int64 {
        enumerations[enumeration]?.first { $0.name == value.string }?.number ?? value.integer ?? 0
    }

    private func encode(_ value: JSON, _ field: Field, _ writer: inout WireWriter) {
        switch field.kind {
        case .bool: writer.number(field.number, value.bool == true ? 1 : 0)
        case .double: writer.eight(field.number, (value.double ?? 0).bitPattern)
        case .signed, .unsigned: writer.number(field.number, UInt64(bitPattern: value.integer ?? 0))
        case .string: writer.bytes(field.number, Array((value.string ?? "").utf8))
        case .bytes: writer.bytes(field.number, Base64.decode(value.string ?? "") ?? [])
        case .message(let name): writer.bytes(field.number, encode(value, as: name))
        case .enumeration(let name): writer.number(field.number, UInt64(bitPattern: number(value, name)))
        }
    }
}
