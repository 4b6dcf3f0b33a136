// Small messages between two processes of this product, over a Unix socket pair: a length of four bytes, least significant first, then
// JSON. What is large goes by file, and messages name it; an open file or socket travels with its message. A link ends when either side closes it
// or dies; whoever waits then hears so.
public import Base
internal import Glibc
internal import Platform

/// One end. Any thread may send; one thread at a time receives.
public final class MessageLink: Sendable {
    /// A message with more is a mistake of the other side.
    static let messageBytesMax = 256 << 20

    package let descriptor: Int32
    private let sending = Lock(())

    /// Takes a connected socket, and closes it with the object.
    public init(taking descriptor: Int32) { self.descriptor = descriptor }

    deinit { _ = Glibc.close(descriptor) }

    /// Both ends, neither of them inherited by children that are not told to.
    public static func pair() throws(LeibrixError) -> (MessageLink, MessageLink) {
        var ends: [Int32] = [-1, -1]
        guard unsafe socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw LeibrixError(.io, "no socket pair: \(unsafe String(cString: strerror(errno)))")
        }
        return (MessageLink(taking: ends[0]), MessageLink(taking: ends[1]))
    }

    /// Wakes whoever waits on either end.
    public func end() { _ = shutdown(descriptor, Int32(SHUT_RDWR)) }

    /// Comes back when the other end is gone; takes no message.
    public func waitForEnd() {
        var watched = pollfd(fd: descriptor, events: 0, revents: 0)
        while unsafe poll(&watched, 1, -1) <= 0 {}
    }

    /// Returns false if neither a message nor the end has come in time.
    package func waitForMessage(milliseconds: Int) -> Bool {
        var watched = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        return unsafe poll(&watched, 1, Int32(clamping: milliseconds)) != 0
    }

    /// The other end gets a descriptor of its own of what `carried` names. Throws `cancelled` when the other end is gone.
    public func send(_ message: JSON, carrying carried: PassedDescriptor? = nil) throws(LeibrixError) {
        let text = Array(message.text().utf8)
        let length = (0..<4).map { UInt8(truncatingIfNeeded: text.count >> ($0 * 8)) }
        let bytes = length + text
        let isSent = sending.withLock { _ in
            var sent = 0
            while sent < bytes.count {
                // The descriptor goes with the first byte.
                let count = unsafe bytes.withUnsafeBytes { unsafe DescriptorMessage.send(descriptor, $0[sent...], sent == 0 ? carried : nil) }
                if count < 0, errno == EINTR { continue }
                guard count > 0 else { return false }
                sent += count
            }
            return true
        }
        guard isSent else { throw LeibrixError(.cancelled, "the other process is gone") }
    }

    /// Waits for the next message; nil when the other end is gone. Throws `invalidValue` for bytes that are none.
    public func receive() throws(LeibrixError) -> JSON? { try receiveWithDescriptor()?.message }

    /// As `receive`, with the descriptor that the message carries.
    public func receiveWithDescriptor() throws(LeibrixError) -> (message: JSON, carried: PassedDescriptor?)? {
        var carried: PassedDescriptor?
        guard let head = read(4, &carried) else { return nil }
        let length = head.enumerated().reduce(0) { $0 | Int($1.element) << ($1.offset * 8) }
        guard length <= Self.messageBytesMax else { throw LeibrixError(.invalidValue, "a message of \(length) bytes from another process") }
        guard let text = read(length, &carried) else { return nil }
        return (try JSON.parse(utf8: text), carried)
    }

    private func read(_ count: Int, _ carried: inout PassedDescriptor?) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: count)
        var got = 0
        while got < count {
            let more = unsafe bytes.withUnsafeMutableBytes { bytes in
                unsafe DescriptorMessage.receive(descriptor, UnsafeMutableRawBufferPointer(rebasing: bytes[got...]), &carried)
            }
            if more < 0, errno == EINTR { continue }
            guard more > 0 else { return nil }
            got += more
        }
        return bytes
    }
}
