// To Swift "é" is one text, whether it is one code point or an e with an accent behind it. To SQL these are two: two keys, two rows, two statements.

extension String {
    /// Equal as SQL has it.
    package func hasSameBytes(as other: String) -> Bool { self == other && (utf8Span.isKnownASCII && other.utf8Span.isKnownASCII || utf8.elementsEqual(other.utf8)) }
}

/// A text of SQL, or one of its values, as part of a key.
@propertyWrapper
package struct Bytewise: Hashable, Sendable {
    package var wrappedValue: String

    package init(wrappedValue: String) { self.wrappedValue = wrappedValue }

    package static func == (left: Self, right: Self) -> Bool { left.wrappedValue.hasSameBytes(as: right.wrappedValue) }
    package func hash(into hasher: inout Hasher) { hasher.combine(wrappedValue) }
}
