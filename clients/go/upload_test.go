package commitbridge

import "testing"

func TestTheSizeOfPartsDecidesHowManyAreInFlight(t *testing.T) {
	for bytes, wanted := range map[int]int64{0: 64, 100_000: 64, 5 << 19: 51, 8 << 20: 16, 200 << 20: 1} {
		if count := bytesAtOnce / weightOf(bytes, false); count != wanted {
			t.Errorf("%d parts of %d bytes fit into the limit, not %d", count, bytes, wanted)
		}
		if count := bytesAtOnce / weightOf(bytes, true); count != min(wanted, 16) {
			t.Errorf("%d streamed parts of %d bytes fit into the limit", count, bytes)
		}
	}
}
