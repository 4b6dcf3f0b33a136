internal import CHTTP2
internal import Reactor

/// One connection's streams. On the connection's loop.
@safe
final class HTTP2Session {
    enum Event {
        case field(Int32, name: String, value: String)
        /// All fields of a request have come.
        case begun(Int32)
        case data(Int32, [UInt8])
        /// The client sends no more.
        case ended(Int32)
        case closed(Int32)
    }

    private let handle: OpaquePointer

    /// nil without memory.
    init?() {
        guard let made = unsafe lbx_h2_make(UInt32(RPCLimits.callsMax)) else { return nil }
        unsafe handle = made
    }

    deinit { unsafe lbx_h2_free(handle) }

    /// False when the client has broken the protocol: the connection ends once `output` is sent.
    func receive(_ bytes: [UInt8]) -> Bool { unsafe lbx_h2_input(handle, bytes, bytes.count) == 0 }

    func next() -> Event? {
        var event = unsafe lbx_h2_event()
        guard unsafe lbx_h2_next(handle, &event) != 0 else { return nil }
        let stream = unsafe event.stream
        let value = unsafe Array(UnsafeBufferPointer(start: event.value, count: event.value_count))
        switch unsafe Int(event.kind) {
        case 1:
            let name = unsafe String(decoding: UnsafeBufferPointer(start: event.name, count: event.name_count), as: UTF8.self)
            return .field(stream, name: name, value: String(decoding: value, as: UTF8.self))
        case 2: return .begun(stream)
        case 3: return .data(stream, value)
        case 4: return .ended(stream)
        default: return .closed(stream)
        }
    }

    /// Moves what is to be sent behind `buffer`. False when the connection is broken.
    func output(to buffer: ByteBuffer, most: Int) -> Bool {
        while buffer.count < most {
            var bytes: UnsafePointer<UInt8>?
            let count = unsafe lbx_h2_output(handle, &bytes)
            guard count > 0 else { return count == 0 }
            let frame = unsafe UnsafeBufferPointer(start: bytes, count: count)
            unsafe buffer.append(bytes: frame.span)
        }
        return true
    }

    func answer(_ stream: Int32, status: Int = 200, header: (name: String, value: String) = ("", "")) {
        _ = unsafe lbx_h2_answer(handle, stream, Int32(status), header.name, header.value)
    }

    func consume(_ stream: Int32, bytes: Int, window: Int32 = 0) {
        unsafe lbx_h2_consume(handle, stream, bytes, window)
    }

    /// Bytes that wait by now; nil when the stream is no more.
    func write(_ stream: Int32, _ bytes: ArraySlice<UInt8>) -> Int? {
        let waiting = unsafe bytes.withUnsafeBufferPointer {
            unsafe lbx_h2_write(handle, stream, $0.baseAddress, $0.count)
        }
        return waiting < 0 ? nil : waiting
    }

    func finish(_ stream: Int32, _ fields: [(name: String, value: String)]) {
        let bytes = fields.flatMap { Array($0.name.utf8) + [0] + Array($0.value.utf8) + [0] }.map { CChar(bitPattern: $0) }
        _ = unsafe lbx_h2_finish(handle, stream, bytes, bytes.count)
    }

    func sayGoodbye() { unsafe lbx_h2_goodbye(handle) }
    var isOver: Bool { unsafe lbx_h2_is_over(handle) != 0 }
}
