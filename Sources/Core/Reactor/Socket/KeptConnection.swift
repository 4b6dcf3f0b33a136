// A connection that another process serves. This one keeps a descriptor of it, so that a client whose server ends in the middle of its work is
// told so, and not just cut off.
//
// A message may be told only between two others. The serving process says where it is by a flag of the open file, which both see and which
// means nothing for sockets (O_APPEND): set as soon as the kernel has taken part of its messages, and taken back when it has the rest. Were it to end between
// the kernel's taking and the flag, unsent bytes are left in the kernel, and then nothing is told either.
public import Base
internal import Glibc
internal import Synchronization

extension Socket {
    /// Costs a system call where a client does not take what it is sent, and nothing otherwise.
    func tellWhetherWhole(_ isWhole: Bool) {
        guard isKept, isOpen, isWithinMessage == isWhole else { return }
        isWithinMessage = !isWhole
        _ = fcntl(descriptor, F_SETFL, O_NONBLOCK | (isWhole ? 0 : O_APPEND))
    }

    /// Another descriptor of the same connection, which the caller closes.
    public func duplicate() throws(LeibrixError) -> Int32 {
        let copy = fcntl(descriptor, F_DUPFD_CLOEXEC, 4)
        guard copy >= 0 else { throw .connectionLost("no descriptor: \(unsafe String(cString: strerror(errno)))") }
        return copy
    }

    /// The peer sees the end once it has read all before it. Reading goes on.
    public func endWriting() { if isOpen { _ = shutdown(descriptor, Int32(SHUT_WR)) } }
}

public final class KeptConnection: Sendable {
    private let descriptor: Atomic<Int32>

    /// Takes a descriptor of the connection.
    public init(taking descriptor: Int32) { self.descriptor = Atomic(descriptor) }

    deinit { close() }

    /// Its process is done with it.
    public func close() {
        let left = descriptor.exchange(-1, ordering: .sequentiallyConsistent)
        if left >= 0 { _ = Glibc.close(left) }
    }

    /// Its process has ended: the client hears `farewell`, where it can be told, and sees the connection close. False, with nothing done, while the
    /// client has not taken all that was sent to it; the last call does not wait for that.
    public func lose(_ farewell: [UInt8], isLast: Bool) -> Bool {
        let open = descriptor.load(ordering: .sequentiallyConsistent)
        guard open >= 0 else { return true }
        var unsent: Int32 = 0
        _ = unsafe ioctl(open, UInt(TIOCOUTQ), &unsent)
        guard unsent == 0 || isLast else { return false }
        if unsent == 0, fcntl(open, F_GETFL) & O_APPEND == 0 {
            _ = unsafe farewell.withUnsafeBytes { unsafe send(open, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL) | Int32(MSG_DONTWAIT)) }
        }
        _ = shutdown(open, Int32(SHUT_RDWR))
        close()
        return true
    }
}
