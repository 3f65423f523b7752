package image

import (
	"testing"

	"pod-agent/internal/util/files"
)

func TestMemoryExcludesPageCache(t *testing.T) {
	const v2 = "anon 1000\nfile 90000\nkernel 5000\nkernel_stack 1\npagetables 20\nsec_pagetables 7\nsock 300\nshmem 4000\n" +
		"anon_thp 512\ninactive_anon 900\nslab_reclaimable 4000\nslab_unreclaimable 50000\nfile_dirty 6000\nfile_writeback 700\n"
	const v1 = "cache 90000\nrss 1000\nrss_huge 512\nshmem 200\nmapped_file 70\ndirty 6000\nwriteback 700\ntotal_rss 1000\ntotal_shmem 200\n"
	for name, each := range map[string]struct {
		files map[string]string
		want  Memory
	}{
		"v2":           {map[string]string{"memory.max": "536870912\n", "memory.stat": v2}, Memory{512 << 20, 55321, 300, 16<<20 + 6700}},
		"v2 unlimited": {map[string]string{"memory.max": "max\n", "memory.stat": v2}, Memory{}},
		"v1":           {map[string]string{"memory/memory.limit_in_bytes": "4096\n", "memory/memory.stat": v1}, Memory{4096, 1200, 0, 512}},
		"v1 unlimited": {map[string]string{"memory/memory.limit_in_bytes": "9223372036854771712\n", "memory/memory.stat": v1}, Memory{}},
		"only a limit": {map[string]string{"memory.max": "4096"}, Memory{Limit: 4096, Uncertain: 512}},
		"no cgroup":    {},
	} {
		dir := t.TempDir() + "/"
		for path, text := range each.files {
			if err := files.WriteAtomic(dir+path, text); err != nil {
				t.Fatal(err)
			}
		}
		if got := readMemory(dir, 64); got != each.want {
			t.Errorf("%s: got %+v, want %+v", name, got, each.want)
		}
	}
}
