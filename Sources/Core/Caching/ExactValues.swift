internal import Base
package import Columnar

/// Values as part of a cache key, equal only where no function could tell them apart.
///
/// `Value`'s own equality is SQL's, where -0 equals 0, and IEEE's, where NaN equals nothing: a key with a NaN could be
/// neither found nor removed.
@propertyWrapper
package struct ExactValues: Hashable, Sendable {
    package var wrappedValue: [Value]

    package init(wrappedValue: [Value]) { self.wrappedValue = wrappedValue }

    package static func == (left: Self, right: Self) -> Bool {
        left.wrappedValue.elementsEqual(right.wrappedValue, by: areIdentical)
    }

    /// Identical values have equal hashes, NaNs included.
    package func hash(into hasher: inout Hasher) { hasher.combine(wrappedValue) }

    private static func areIdentical(_ left: Value, _ right: Value) -> Bool {
        switch (left, right) {
        case (.real(let a), .real(let b)): a.bitPattern == b.bitPattern
        case (.double(let a), .double(let b)): a.bitPattern == b.bitPattern
        case (.list(let a), .list(let b)): a.elementsEqual(b, by: areIdentical)
        case (.structure(let a), .structure(let b)):
            a.elementsEqual(b) { $0.name.hasSameBytes(as: $1.name) && areIdentical($0.value, $1.value) }
        case (.map(let a), .map(let b)):
            a.elementsEqual(b) { areIdentical($0.key, $1.key) && areIdentical($0.value, $1.value) }
        default: left == right
        }
    }
}
