// What the files under proto/ say, read from their descriptors (google/protobuf/descriptor.proto): the numbers below are its fields'. The same bytes are
// what reflection gives to clients.
internal import Base

struct ProtoSchema: Sendable {
    enum Kind: Sendable, Hashable {
        case bool, double, signed, unsigned, string, bytes
        case message(String)
        case enumeration(String)
    }

    struct Field: Sendable {
        var name = ""
        var number = 0
        var kind = Kind.bool
        var isRepeated = false
        /// Told apart from a value that is 0 or empty.
        var hasPresence = false
    }

    struct Message: Sendable {
        var fields: [Field] = []
        /// An entry of a map: key and value.
        var isEntry = false
    }

    struct Method: Sendable {
        var name = ""
        var input = ""
        var output = ""
        /// The client sends any number of messages.
        var takesMany = false
        var givesMany = false
    }

    struct File: Sendable {
        var name = ""
        var bytes: [UInt8] = []
        var symbols: Set<String> = []
    }

    private(set) var messages: [String: Message] = [:]
    private(set) var enumerations: [String: [(name: String, number: Int64)]] = [:]
    private(set) var services: [String: [Method]] = [:]
    private(set) var files: [File] = []

    static let own: ProtoSchema = {
        do throws(LeibrixError) { return try ProtoSchema(Base64.decode(ProtoFiles.text) ?? []) } catch { preconditionFailure("ProtoFiles: \(error.message)") }
    }()

    /// Of a FileDescriptorSet.
    init(_ bytes: [UInt8]) throws(LeibrixError) {
        for file in try Parts(bytes[...]).messages(1) { try add(file: file) }
    }

    private mutating func add(file bytes: ArraySlice<UInt8>) throws(LeibrixError) {
        let parts = try Parts(bytes)
        var file = File(name: parts.text(1), bytes: Array(bytes))
        let package = parts.text(2)
        for message in parts.messages(4) { try add(message: message, in: package, &file) }
        for enumeration in parts.messages(5) { try add(enumeration: enumeration, in: package, &file) }
        for service in parts.messages(6) {
            let found = try Parts(service)
            let name = package + "." + found.text(1)
            var methods: [Method] = []
            for bytes in found.messages(2) {
                let method = try Parts(bytes)
                methods.append(
                    Method(
                        name: method.text(1), input: method.typeName(2), output: method.typeName(3), takesMany: method.number(5) != 0, givesMany: method.number(6) != 0))
            }
            services[name] = methods
            file.symbols.formUnion([name] + methods.map { name + "." + $0.name })
        }
        files.append(file)
    }

    private mutating func add(message bytes: ArraySlice<UInt8>, in scope: String, _ file: inout File) throws(LeibrixError) {
        let parts = try Parts(bytes)
        let name = scope + "." + parts.text(1)
        var message = Message()
        for field in parts.messages(2) { message.fields.append(try Self.field(try Parts(field))) }
        if let options = parts.messages(7).first { message.isEntry = try Parts(options).number(7) != 0 }
        messages[name] = message
        file.symbols.insert(name)
        for nested in parts.messages(3) { try add(message: nested, in: name, &file) }
        for nested in parts.messages(4) { try add(enumeration: nested, in: name, &file) }
    }

    private mutating func add(enumeration bytes: ArraySlice<UInt8>, in scope: String, _ file: inout File) throws(LeibrixError) {
        let parts = try Parts(bytes)
        let name = scope + "." + parts.text(1)
        var values: [(name: String, number: Int64)] = []
        for bytes in parts.messages(2) {
            let value = try Parts(bytes)
            values.append((value.text(1), Int64(bitPattern: value.number(2))))
        }
        enumerations[name] = values
        file.symbols.insert(name)
    }

    private static func field(_ parts: Parts) throws(LeibrixError) -> Field {
        var field = Field(name: parts.text(1), number: Int(parts.number(3)))
        field.isRepeated = parts.number(4) == 3
        field.hasPresence = parts.has(9)
        switch parts.number(5) {
        case 1: field.kind = .double
        case 3, 5: field.kind = .signed
        case 4, 13: field.kind = .unsigned
        case 8: field.kind = .bool
        case 9: field.kind = .string
        case 11: field.kind = .message(parts.typeName(6))
        case 12: field.kind = .bytes
        case 14: field.kind = .enumeration(parts.typeName(6))
        default: throw LeibrixError(.notSupported, "field \(field.name) has a type that nothing here reads")
        }
        return field
    }
}

/// The fields of one descriptor.
private struct Parts {
    private var found: [(field: Int, value: WireReader.Value)] = []

    init(_ bytes: ArraySlice<UInt8>) throws(LeibrixError) {
        var reader = WireReader(bytes)
        while let part = try reader.next() { found.append(part) }
    }

    func has(_ field: Int) -> Bool { found.contains { $0.field == field } }

    func messages(_ field: Int) -> [ArraySlice<UInt8>] {
        found.compactMap { part in
            guard part.field == field, case .bytes(let bytes) = part.value else { return nil }
            return bytes
        }
    }

    func text(_ field: Int) -> String { String(decoding: messages(field).last ?? [], as: UTF8.self) }

    /// Without the dot that stands in front of a full name.
    func typeName(_ field: Int) -> String { String(text(field).drop { $0 == "." }) }

    func number(_ field: Int) -> UInt64 {
        guard case .number(let number)? = found.last(where: { $0.field == field })?.value else { return 0 }
        return number
    }
}
