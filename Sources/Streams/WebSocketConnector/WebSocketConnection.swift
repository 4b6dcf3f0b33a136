internal import Base
internal import CWslay
internal import Connectors
internal import HTTPClient
internal import Platform

/// A connection after its handshake. wslay works on the two buffers here; calls block on the socket. One thread.
@safe
final class WebSocketConnection {
    private let socket: HTTPSocket
    private var context: wslay_event_context_ptr?
    private var input: ArraySlice<UInt8> = []
    private var output: [UInt8] = []
    private var messages: [[UInt8]] = []
    private var pingDue = Clock.system.monotonicNanos() + WebSocketLimits.pingNanos

    init(_ socket: HTTPSocket, isServer: Bool) throws(HTTPFailure) {
        self.socket = socket
        var callbacks = Self.callbacks()
        let owner = unsafe Unmanaged.passUnretained(self).toOpaque()
        let initialize = unsafe isServer ? wslay_event_context_server_init : wslay_event_context_client_init
        guard unsafe initialize(&context, &callbacks, owner) == 0 else { throw .unreachable("out of memory") }
        unsafe wslay_event_config_set_max_recv_msg_length(context, UInt64(ConnectorLimits.recordBytesMax))
    }

    deinit { unsafe wslay_event_context_free(context) }

    private static func owner(_ pointer: UnsafeMutableRawPointer?) -> WebSocketConnection {
        unsafe Unmanaged.fromOpaque(pointer!).takeUnretainedValue()
    }

    private static func callbacks() -> wslay_event_callbacks {
        var callbacks = wslay_event_callbacks()
        unsafe callbacks.recv_callback = { context, space, size, _, pointer in
            let connection = unsafe WebSocketConnection.owner(pointer)
            let bytes = connection.input.prefix(size)
            connection.input = connection.input.dropFirst(size)
            unsafe UnsafeMutableRawBufferPointer(start: space, count: size).copyBytes(from: bytes)
            if bytes.isEmpty { unsafe wslay_event_set_error(context, WSLAY_ERR_WOULDBLOCK.rawValue) }
            return bytes.isEmpty ? -1 : bytes.count
        }
        unsafe callbacks.send_callback = { _, bytes, size, _, pointer in
            unsafe WebSocketConnection.owner(pointer).output += UnsafeBufferPointer(start: bytes, count: size)
            return size
        }
        unsafe callbacks.genmask_callback = { _, space, size, _ in
            unsafe space?.update(from: Random.bytes(size), count: size)
            return 0
        }
        unsafe callbacks.on_msg_recv_callback = { _, argument, pointer in
            guard let message = unsafe argument?.pointee, unsafe message.opcode < WSLAY_CONNECTION_CLOSE.rawValue else {
                return
            }
            unsafe WebSocketConnection.owner(pointer).messages.append(
                Array(UnsafeBufferPointer(start: message.msg, count: message.msg_length)))
        }
        return callbacks
    }

    /// The messages that arrive in time. Also answers pings, and throws once the peer has closed.
    func receive(waitMS: Int) throws(HTTPFailure) -> [[UInt8]] {
        guard unsafe wslay_event_want_read(context) != 0 else { throw .lost("the connection was closed") }
        input = try socket.available(waitMS: waitMS)[...]
        guard unsafe wslay_event_recv(context) == 0 else { throw .lost("the peer broke the protocol") }
        if Clock.system.monotonicNanos() >= pingDue {
            // Only sending shows that a silent peer is gone.
            pingDue = Clock.system.monotonicNanos() + WebSocketLimits.pingNanos
            try? queue([], as: WSLAY_PING)
        }
        // What has arrived counts even where the answer cannot be sent. The next read fails then.
        try? flush()
        return exchange(&messages, with: [])
    }

    func send(_ texts: [[UInt8]]) throws(HTTPFailure) {
        for text in texts { try queue(text, as: WSLAY_TEXT_FRAME) }
        try flush()
    }

    func close(code: UInt16, reason: String) {
        unsafe wslay_event_queue_close(context, code, reason, reason.utf8.count)
        try? flush()
    }

    private func queue(_ bytes: [UInt8], as opcode: wslay_opcode) throws(HTTPFailure) {
        let status = unsafe bytes.withUnsafeBufferPointer { bytes in
            var message = unsafe wslay_event_msg(
                opcode: UInt8(opcode.rawValue), msg: bytes.baseAddress, msg_length: bytes.count)
            return unsafe wslay_event_queue_msg(context, &message)
        }
        guard status == 0 else { throw .lost("the connection was closed") }
    }

    private func flush() throws(HTTPFailure) {
        unsafe wslay_event_send(context)
        try socket.sendAll(exchange(&output, with: []))
    }
}

extension LeibrixError {
    init(webSocket failure: HTTPFailure) {
        self.init(.sourceUnavailable, "WebSocket: \(failure.reason)", hint: "Check the address and the token.")
    }
}
