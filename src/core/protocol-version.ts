/**
 * The version of the gRPC protocol. Protobuf drops unknown fields silently, so a client refuses a daemon with
 * a lower version. A daemon serves every version up to its own.
 */
export const protocolVersion = 5;
