internal import CRE2

/// A compiled RE2 pattern and its last match. Used by one thread at a time.
@safe
package final class RE2Matcher {
    /// For the program and its cache of DFA states. With a full cache RE2 is slower, but still linear.
    private static let memoryBytesMax: Int = 2 << 20

    private let handle: OpaquePointer
    private var offsets: [Int]

    /// nil if RE2 rejects the pattern. `groups` counts the groups to report, including group 0: fewer are faster.
    package init?(_ pattern: String, groups: Int) {
        guard let handle = unsafe lbx_re2_new(pattern, pattern.utf8.count, groups, Self.memoryBytesMax) else {
            return nil
        }
        unsafe self.handle = handle
        offsets = Array(repeating: -1, count: groups * 2)
    }

    deinit { unsafe lbx_re2_free(handle) }

    /// Finds the leftmost match in UTF-8 text, from byte `start` on.
    package func find(_ text: UnsafeRawPointer, count: Int, from start: Int, isWhole: Bool) -> Bool {
        unsafe lbx_re2_match(handle, text, count, start, isWhole, &offsets)
    }

    /// A group's byte offsets in the last match; -1 if it took no part.
    package func bounds(of group: Int) -> (start: Int, end: Int) { (offsets[group * 2], offsets[group * 2 + 1]) }
}
