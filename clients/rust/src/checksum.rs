//! Checksums that detect bytes that were damaged in transit.

use base64::{Engine, prelude::BASE64_STANDARD};
use crc::{CRC_32_ISCSI, CRC_32_ISO_HDLC, CRC_64_XZ, Crc, Table};
use http::HeaderMap;

use crate::v1::{ChecksumAlgorithm, PartChecksum};

static CRC32: Crc<u32, Table<16>> = Crc::<u32, Table<16>>::new(&CRC_32_ISO_HDLC);
static CRC32C: Crc<u32, Table<16>> = Crc::<u32, Table<16>>::new(&CRC_32_ISCSI);
static CRC64: Crc<u64, Table<16>> = Crc::<u64, Table<16>>::new(&CRC_64_XZ);

/// The CRC-32 that zlib computes, which the daemon verifies.
pub(crate) fn crc32(bytes: &[u8]) -> u32 {
    CRC32.checksum(bytes)
}

/// The checksum of a part, if the daemon asks for one.
pub(crate) fn checksum_to_sign(algorithm: ChecksumAlgorithm, bytes: &[u8]) -> Option<PartChecksum> {
    let value = match algorithm {
        ChecksumAlgorithm::Unspecified => return None,
        ChecksumAlgorithm::Crc32 => crc32(bytes).to_be_bytes().to_vec(),
        ChecksumAlgorithm::Md5 => md5::compute(bytes).to_vec(),
    };
    Some(PartChecksum { algorithm: algorithm.into(), value })
}

/// Whether the store's response has a checksum that differs from that of the bytes sent. OSS and Cloud Storage report
/// a checksum of the bytes that arrived. S3 verifies a signed one instead.
pub(crate) fn reports_other_checksum(response: &HeaderMap, sent: &[u8]) -> bool {
    if let Some(reported) = response.get("x-oss-hash-crc64ecma") {
        return *reported != CRC64.checksum(sent).to_string();
    }
    // Cloud Storage sends its hashes in one header or in several.
    let headers = response.get_all("x-goog-hash").iter().filter_map(|value| value.to_str().ok());
    let reported = headers.flat_map(|value| value.split(',')).find_map(|hash| hash.trim().strip_prefix("crc32c="));
    reported.is_some_and(|reported| reported != BASE64_STANDARD.encode(CRC32C.checksum(sent).to_be_bytes()))
}
