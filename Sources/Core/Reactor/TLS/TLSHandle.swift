internal import COpenSSL

/// An SSL_CTX. Each session holds a reference of its own, so open connections outlive a reload.
@safe
final class TLSHandle: @unchecked Sendable {
    let pointer: OpaquePointer

    init(taking pointer: OpaquePointer) { unsafe self.pointer = unsafe pointer }

    deinit { unsafe SSL_CTX_free(pointer) }
}
