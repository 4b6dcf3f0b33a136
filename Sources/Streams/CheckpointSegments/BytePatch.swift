// A patch turns one byte string into another, by copies from the old string and literal bytes.
//
//     patch   varint length of the result · u8 1 if every copy has the shift 0 · steps, until the result is complete
//     step    varint count · so many literal bytes · varint bytes to copy · if not 0, their shift as a zigzag varint
//
// A copy's shift is its offset in the old string less its offset in the result. Varints are LEB128.

package enum BytePatch {
    /// nil if the patch would have more than `bytesMax` bytes. O(old + new).
    package static func make(from old: [UInt8], to new: [UInt8], bytesMax: Int) -> [UInt8]? {
        unsafe old.withUnsafeBytes { old in
            unsafe new.withUnsafeBytes { new in unsafe make(old, new, bytesMax) }
        }
    }

    private static func make(_ old: UnsafeRawBufferPointer, _ new: UnsafeRawBufferPointer, _ bytesMax: Int) -> [UInt8]?
    {
        var finder = unsafe MatchFinder(old: old, new: new)
        var patch: [UInt8] = []
        append(new.count, to: &patch)
        let flag = patch.count
        patch.append(1)
        var (done, shift) = (0, 0)
        while done < new.count {
            let match = finder.next(from: done, shift: shift, skippingAtMost: bytesMax - patch.count)
            let start = match?.start ?? new.count
            guard patch.count + start - done <= bytesMax else { return nil }
            append(start - done, to: &patch)
            unsafe patch.append(contentsOf: UnsafeRawBufferPointer(rebasing: new[done..<start]))
            append(match?.count ?? 0, to: &patch)
            guard let match else { break }
            append(match.shift >= 0 ? match.shift * 2 : -match.shift * 2 - 1, to: &patch)
            if match.shift != 0 { patch[flag] = 0 }
            (done, shift) = (match.end, match.shift)
        }
        return patch.count <= bytesMax ? patch : nil
    }

    /// Applies a patch to `bytes`, in O(patch) if nothing has moved. `spare` is working memory. Returns false, and
    /// leaves `bytes` undefined, if the patch is malformed or its result is longer than `bytesMax`.
    package static func apply(_ patch: [UInt8], to bytes: inout [UInt8], spare: inout [UInt8], bytesMax: Int) -> Bool {
        var offset = 0
        guard let length = varint(patch, &offset), length <= bytesMax, let flag = varint(patch, &offset) else {
            return false
        }
        if flag == 1 {
            let oldCount = bytes.count
            resize(&bytes, to: length)
            return unsafe bytes.withUnsafeMutableBytes { unsafe runSteps(patch, offset, nil, oldCount, into: $0) }
        }
        resize(&spare, to: length)
        swap(&bytes, &spare)
        return unsafe spare.withUnsafeBytes { old in
            unsafe bytes.withUnsafeMutableBytes { unsafe runSteps(patch, offset, old, old.count, into: $0) }
        }
    }

    /// `old` is nil where the result has the old bytes already.
    private static func runSteps(
        _ patch: [UInt8], _ first: Int, _ old: UnsafeRawBufferPointer?, _ oldCount: Int,
        into result: UnsafeMutableRawBufferPointer
    ) -> Bool {
        guard let target = result.baseAddress else { return first == patch.count }
        var (offset, done) = (first, 0)
        while done < result.count {
            guard let literal = varint(patch, &offset), literal <= min(patch.count - offset, result.count - done) else {
                return false
            }
            unsafe patch.withUnsafeBytes { bytes in
                guard let source = bytes.baseAddress else { return }
                unsafe (target + done).copyMemory(from: source + offset, byteCount: literal)
            }
            (offset, done) = (offset + literal, done + literal)
            guard let count = varint(patch, &offset), count <= result.count - done else { return false }
            if count == 0 { continue }
            guard let coded = varint(patch, &offset) else { return false }
            let start = done + (coded & 1 == 0 ? coded / 2 : -(coded + 1) / 2)
            guard start >= 0, start + count <= oldCount else { return false }
            if let source = unsafe old?.baseAddress {
                unsafe (target + done).copyMemory(from: source + start, byteCount: count)
            } else if coded != 0 {
                return false
            }
            done += count
        }
        return offset == patch.count
    }

    private static func resize(_ bytes: inout [UInt8], to count: Int) {
        if count < bytes.count {
            bytes.removeLast(bytes.count - count)
        } else {
            bytes.append(contentsOf: repeatElement(0, count: count - bytes.count))
        }
    }

    private static func append(_ number: Int, to patch: inout [UInt8]) {
        var rest = number
        while rest >= 0x80 {
            patch.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        patch.append(UInt8(rest))
    }

    /// At most 49 bits, so that sums of them cannot overflow.
    @inline(__always)
    private static func varint(_ patch: [UInt8], _ offset: inout Int) -> Int? {
        var (number, shift) = (0, 0)
        while offset < patch.count, shift < 49 {
            let byte = patch[offset]
            offset += 1
            number |= Int(byte & 0x7F) &<< shift
            if byte < 0x80 { return number }
            shift += 7
        }
        return nil
    }
}
