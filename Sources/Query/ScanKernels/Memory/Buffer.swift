internal import CScanKernels

/// A view of memory that a `Storage`, an `Arena` or the host owns. Indexes are checked in debug builds.
@safe
struct Buffer<Element> {
    let base: UnsafeMutablePointer<Element>
    let count: Int

    @inline(__always)
    init(_ base: UnsafeRawPointer?, count: Int) {
        let start = unsafe base ?? UnsafeRawPointer(bitPattern: 16).unsafelyUnwrapped
        unsafe self.base = unsafe UnsafeMutablePointer(mutating: start.assumingMemoryBound(to: Element.self))
        self.count = count
    }

    init() { unsafe self.init(nil, count: 0) }

    @inline(__always)
    subscript(index: Int) -> Element {
        get {
            assert(index >= 0 && index < count)
            return unsafe base[index]
        }
        nonmutating set {
            assert(index >= 0 && index < count)
            unsafe base[index] = newValue
        }
    }

    @inline(__always)
    subscript(id id: UInt32) -> Element {
        get { self[Int(id)] }
        nonmutating set { self[Int(id)] = newValue }
    }

    @inline(__always)
    func slice(_ start: Int, count: Int) -> Buffer {
        assert(start >= 0 && count >= 0 && start + count <= self.count)
        return unsafe Buffer(base + start, count: count)
    }

    @inline(__always)
    func prefix(_ count: Int) -> Buffer { slice(0, count: count) }

    /// The same bytes as elements of another type.
    @inline(__always)
    func viewed<Other>(as type: Other.Type = Other.self) -> Buffer<Other> {
        unsafe Buffer<Other>(base, count: count &* MemoryLayout<Element>.stride / MemoryLayout<Other>.stride)
    }

    @inline(__always)
    func fill(_ value: Element) { unsafe base.update(repeating: value, count: count) }

    @inline(__always)
    func copy(from source: Buffer) {
        assert(source.count <= count)
        unsafe base.update(from: source.base, count: source.count)
    }

    @inline(__always)
    func prefetch(_ index: Int) { unsafe lbx_prefetch_line(base + index) }

    /// Zero to `count`, without the check that a range makes of its bounds.
    @inline(__always)
    var indices: Range<Int> { unsafe Range(uncheckedBounds: (0, count)) }

    func map<Other>(_ transform: (Element) -> Other) -> [Other] { indices.map { transform(self[$0]) } }
}

extension Buffer<UInt8> {
    @inline(__always)
    func load<Word: BitwiseCopyable>(_ type: Word.Type, at offset: Int) -> Word {
        assert(offset >= 0 && offset + MemoryLayout<Word>.size <= count)
        return unsafe UnsafeRawPointer(base).loadUnaligned(fromByteOffset: offset, as: Word.self)
    }
}

/// For elements that one thread writes while others read. They order nothing.
extension Buffer<UInt32> {
    @inline(__always)
    func loadShared(_ index: UInt32) -> UInt32 {
        assert(index < count)
        return unsafe lbx_load_relaxed(base + Int(index))
    }

    @inline(__always)
    func storeShared(_ value: UInt32, at index: Int) {
        assert(index >= 0 && index < count)
        unsafe lbx_store_relaxed(base + index, value)
    }
}
