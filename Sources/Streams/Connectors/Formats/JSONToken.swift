package import Columnar

/// A member's value, before it is read as its column's type.
package struct JSONToken {
    package enum Kind { case null, word, number, string, nested }

    /// What becomes of a token.
    package enum Reading {
        case standard
        /// The column keeps what it has.
        case skip
        case value(Value)
    }

    package let kind: Kind
    /// A string's inside, without escapes; other values as they are written.
    package let bytes: ArraySlice<UInt8>
}
