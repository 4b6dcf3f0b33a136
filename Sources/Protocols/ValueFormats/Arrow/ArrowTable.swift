package import Base

/// A small result whose Arrow schema a specification dictates, down to nullability and unions.
package struct ArrowTable: Sendable {
    package indirect enum Kind: Sendable {
        case text, boolean
        /// Values are Base64.
        case binary
        case integer(bits: Int, isSigned: Bool)
        case list(Field)
        /// Values are arrays of the fields' values.
        case structure([Field])
        /// Values are arrays of `[key, value]`.
        case map(entries: Field)
        /// Values are `[member's index, value]`.
        case denseUnion([Field])

        package static let int32 = integer(bits: 32, isSigned: true)
    }

    package struct Field: Sendable {
        let name: String
        let kind: Kind
        let isNullable: Bool

        package static func required(_ name: String, _ kind: Kind = .text) -> Field {
            Field(name: name, kind: kind, isNullable: false)
        }
        package static func optional(_ name: String, _ kind: Kind = .text) -> Field {
            Field(name: name, kind: kind, isNullable: true)
        }

        fileprivate var encoded: FlatBuffer {
            let type: ArrowType =
                switch kind {
                case .text: .init(.text)
                case .boolean: .init(.boolean)
                case .binary: .init(.binary)
                case .integer(let bits, let isSigned): .init(.integer, bits, isSigned ? 1 : 0)
                case .list(let item): .init(.list, children: [item.encoded])
                case .structure(let fields): .init(.structure, children: fields.map(\.encoded))
                case .map(let entries): .init(.map, children: [entries.encoded])
                case .denseUnion(let members): .init(.union, 1, children: members.map(\.encoded))
                }
            return type.field(name, isNullable: isNullable)
        }
    }

    private let fields: [Field]

    package init(_ fields: [Field]) { self.fields = fields }

    package var schema: [UInt8] { ArrowMessage.schema(fields: fields.map(\.encoded)) }

    /// One record batch. Integers may be given as their text.
    package func batch(_ rows: ArraySlice<[JSON]>) -> [UInt8] {
        var message = ArrowMessage(FormatContext())
        for (index, field) in fields.enumerated() { message.add(rows.map { $0[index] }, as: field.kind) }
        return message.recordBatch(rows: rows.count)
    }
}

extension ArrowMessage {
    fileprivate mutating func add(_ values: [JSON], as kind: ArrowTable.Kind) {
        nodes.append((values.count, values.count(where: \.isNull)))
        if case .denseUnion = kind {} else { addBits(values.indices) { !values[$0].isNull } }
        let arrays = values.map { $0.array ?? [] }
        switch kind {
        case .boolean: addBits(values.indices) { values[$0].bool == true }
        case .text: addBuffer(addOffsets(values.map { Array(($0.string ?? "").utf8) }))
        case .binary: addBuffer(addOffsets(values.map { Base64.decode($0.string ?? "") ?? [] }))
        case .integer(let bits, _):
            let numbers = values.map { $0.integer ?? Int64($0.string ?? "") ?? 0 }
            addBuffer(
                numbers.flatMap { number in (0..<bits / 8).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) } })
        case .list(let item), .map(let item): add(addOffsets(arrays), as: item.kind)
        case .structure(let fields):
            for (index, field) in fields.enumerated() { add(arrays.map { $0[index] }, as: field.kind) }
        case .denseUnion(let members):
            let tags = arrays.map { UInt8($0[0].integer ?? 0) }
            addBuffer(tags)
            addBuffer(tags.indices.map { row in Int32(tags[..<row].count { $0 == tags[row] }) })
            for (tag, member) in members.enumerated() {
                add(arrays.filter { $0[0].integer == Int64(tag) }.map { $0[1] }, as: member.kind)
            }
        }
    }

    /// Returns the items of all lists.
    private mutating func addOffsets<Item>(_ lists: [[Item]]) -> [Item] {
        addBuffer(lists.reduce(into: [Int32(0)]) { $0.append($0[$0.count - 1] + Int32($1.count)) })
        return lists.flatMap { $0 }
    }
}
