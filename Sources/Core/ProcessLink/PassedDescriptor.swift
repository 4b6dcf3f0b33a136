// Descriptors on their way between processes: SCM_RIGHTS of unix(7), in the one form that links use.
public import Base
internal import Glibc
internal import Synchronization

/// An open file or socket that goes with a message, or came with one. Closed with the object, unless somebody has taken it.
public final class PassedDescriptor: Sendable {
    private let number: Atomic<Int32>

    /// Takes a descriptor.
    public init(taking descriptor: Int32) { number = Atomic(descriptor) }

    deinit {
        let left = number.load(ordering: .relaxed)
        if left >= 0 { _ = close(left) }
    }

    /// The descriptor, which the caller closes. -1 once it was taken.
    public func take() -> Int32 { number.exchange(-1, ordering: .sequentiallyConsistent) }

    /// Another descriptor of the same, which the caller closes.
    public func duplicate() throws(LeibrixError) -> Int32 {
        let copy = fcntl(current, F_DUPFD_CLOEXEC, ChildProcess.linkDescriptor + 1)
        guard copy >= 0 else { throw LeibrixError(.io, "no descriptor: \(unsafe String(cString: strerror(errno)))", hint: "Raise the limit of open files.") }
        return copy
    }

    fileprivate var current: Int32 { number.load(ordering: .sequentiallyConsistent) }
}

/// A control message that holds one descriptor, laid out as cmsg(3) says.
struct DescriptorMessage {
    private var length = MemoryLayout<Int>.size + 3 * MemoryLayout<Int32>.size
    private var level = SOL_SOCKET
    /// SCM_RIGHTS
    private var kind: Int32 = 1
    private var descriptor: Int32
    private var padding: Int32 = 0

    /// MSG_CMSG_CLOEXEC
    private static let closeOnExec: Int32 = 0x4000_0000

    private init(_ descriptor: Int32) { self.descriptor = descriptor }

    /// As send(2).
    static func send(_ socket: Int32, _ bytes: Slice<UnsafeRawBufferPointer>, _ carried: PassedDescriptor?) -> Int {
        var control = DescriptorMessage(carried?.current ?? -1)
        let piece = unsafe UnsafeMutableRawPointer(mutating: UnsafeRawBufferPointer(rebasing: bytes).baseAddress)
        var part = unsafe iovec(iov_base: piece, iov_len: bytes.count)
        return unsafe withUnsafeMutablePointer(to: &part) { part in
            unsafe withUnsafeMutableBytes(of: &control) { control in
                var message = unsafe msghdr()
                unsafe message.msg_iov = part
                unsafe message.msg_iovlen = 1
                if carried != nil {
                    unsafe message.msg_control = control.baseAddress
                    unsafe message.msg_controllen = control.count
                }
                return unsafe sendmsg(socket, &message, Int32(MSG_NOSIGNAL))
            }
        }
    }

    /// As recv(2); `carried` is what came with the bytes, if anything did.
    static func receive(_ socket: Int32, _ bytes: UnsafeMutableRawBufferPointer, _ carried: inout PassedDescriptor?) -> Int {
        var control = DescriptorMessage(-1)
        var part = unsafe iovec(iov_base: bytes.baseAddress, iov_len: bytes.count)
        let got = unsafe withUnsafeMutablePointer(to: &part) { part in
            unsafe withUnsafeMutableBytes(of: &control) { control in
                var message = unsafe msghdr()
                unsafe message.msg_iov = part
                unsafe message.msg_iovlen = 1
                unsafe message.msg_control = control.baseAddress
                unsafe message.msg_controllen = control.count
                return unsafe recvmsg(socket, &message, closeOnExec)
            }
        }
        if got > 0, control.descriptor >= 0 { carried = PassedDescriptor(taking: control.descriptor) }
        return got
    }
}
