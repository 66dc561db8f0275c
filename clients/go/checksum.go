package commitbridge

import (
	"crypto/md5"
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"hash/crc64"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	v1 "commitbridge.io/commitbridge/v1"
)

var reportedCRC32C = regexp.MustCompile(`crc32c=([A-Za-z0-9+/=]+)`)

// checksumsToSign returns the checksum of a part, if the daemon asks for one.
func checksumsToSign(algorithm v1.ChecksumAlgorithm, body []byte) []*v1.PartChecksum {
	switch algorithm {
	case v1.ChecksumAlgorithm_CHECKSUM_ALGORITHM_CRC32:
		return []*v1.PartChecksum{{Algorithm: algorithm, Value: binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(body))}}
	case v1.ChecksumAlgorithm_CHECKSUM_ALGORITHM_MD5:
		sum := md5.Sum(body)
		return []*v1.PartChecksum{{Algorithm: algorithm, Value: sum[:]}}
	}
	return nil
}

// reportsOtherChecksum reports whether the store's response has a checksum that differs from that of the bytes sent.
// OSS and Cloud Storage report a checksum of the bytes that arrived. S3 verifies a signed one instead.
func reportsOtherChecksum(response http.Header, sent []byte) bool {
	if reported := response.Get("X-Oss-Hash-Crc64ecma"); reported != "" {
		return reported != strconv.FormatUint(crc64.Checksum(sent, crc64.MakeTable(crc64.ECMA)), 10)
	}
	// Cloud Storage sends its hashes in one header or in several.
	if reported := reportedCRC32C.FindStringSubmatch(strings.Join(response.Values("X-Goog-Hash"), ",")); reported != nil {
		sum := crc32.Checksum(sent, crc32.MakeTable(crc32.Castagnoli))
		return reported[1] != base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, sum))
	}
	return false
}
