internal import CRE2

/// A compiled RE2 pattern and its last match. Used by one thread at a time.
@safe
package final class RE2Matcher {
    /// For the program and its cache of DFA states. With a full cache RE2 is slower, but still linear.
    private static let memoryBytesMax: Int = 2 << 20

    private let handle: OpaquePointer
    private var offsets: [Int]
    /// The caller's number for each group, where that is not its position. Several groups may have one number.
    private let numbers: [Int]?

    /// `groups` counts the groups to report, including group 0: fewer are faster. nil if RE2 rejects the pattern, or
    /// the pattern has fewer groups.
    package init?(_ pattern: String, groups: Int, numbers: [Int]? = nil) {
        guard let handle = unsafe lbx_re2_new(pattern, pattern.utf8.count, groups, Self.memoryBytesMax) else {
            return nil
        }
        unsafe self.handle = handle
        self.numbers = numbers
        offsets = Array(repeating: -1, count: groups * 2)
    }

    deinit { unsafe lbx_re2_free(handle) }

    /// Finds the leftmost match in UTF-8 text, from byte `start` on. `\B` and `\C` can match inside a character, which
    /// would give invalid text, so a match with such a bound is skipped.
    package func find(_ text: UnsafeRawPointer, count: Int, from start: Int, isWhole: Bool) -> Bool {
        var start: Int = start
        while unsafe lbx_re2_match(handle, text, count, start, isWhole, &offsets) {
            let splitsCharacter: Bool = offsets.contains {
                unsafe $0 >= 0 && $0 < count && text.load(fromByteOffset: $0, as: UInt8.self) & 0xC0 == 0x80
            }
            guard splitsCharacter else { return true }
            start = offsets[0] + 1
        }
        return false
    }

    /// A group's byte offsets in the last match; -1 if it took no part. Of groups with one number, the last that did.
    package func bounds(of group: Int) -> (start: Int, end: Int) {
        guard let numbers else { return (offsets[group * 2], offsets[group * 2 + 1]) }
        let index: Int? = numbers.indices.last { numbers[$0] == group && offsets[$0 * 2] >= 0 }
        return index.map { (offsets[$0 * 2], offsets[$0 * 2 + 1]) } ?? (-1, -1)
    }
}
