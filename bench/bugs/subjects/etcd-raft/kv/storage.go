package main

import (
	"io"
	"log"
	"os"
	"path/filepath"

	"go.etcd.io/etcd/etcdserver/api/snap"
	"go.etcd.io/etcd/pkg/fileutil"
	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/raftpb"
	"go.etcd.io/etcd/wal"
	"go.etcd.io/etcd/wal/walpb"
)

const (
	walFolder      = "wal"
	snapshotFolder = "snap"
	segmentsMin    = 5 // that a purge leaves
)

// storage is the log that raft reads, with its copy on the disk.
type storage struct {
	*raft.MemoryStorage
	wal       *wal.WAL
	snapshots *snap.Snapshotter
}

func walFiles(pattern string) []string {
	return must(filepath.Glob(filepath.Join(walFolder, pattern)))
}

func syncAndClose(file *os.File) {
	check(file.Sync())
	check(file.Close())
}

// rewriteTail makes all that the server has read durable. A sync is not enough, because Linux
// does not retry the pages of a sync that has failed in an earlier incarnation.
func rewriteTail() {
	segments := walFiles("*.wal")
	path := segments[len(segments)-1]
	file := must(os.OpenFile(path, os.O_WRONLY, 0))
	must(file.Write(must(os.ReadFile(path))))
	syncAndClose(file)
	syncAndClose(must(os.Open(walFolder)))
}

func openStorage() *storage {
	check(os.MkdirAll(snapshotFolder, fileutil.PrivateDirMode))
	s := &storage{MemoryStorage: raft.NewMemoryStorage(), snapshots: snap.New(nil, snapshotFolder)}
	if len(walFiles("*.wal")) == 0 {
		s.wal = must(wal.Create(nil, walFolder, nil))
		return s
	}
	// The library would reuse an unfinished segment without emptying it.
	for _, path := range walFiles("*.tmp") {
		check(os.Remove(path))
	}
	var start walpb.Snapshot
	snapshot, err := s.snapshots.LoadNewestAvailable(must(wal.ValidSnapshotEntries(nil, walFolder)))
	if err != snap.ErrNoSnapshot {
		check(err)
		check(s.ApplySnapshot(*snapshot))
		start = recordOf(*snapshot)
	}
	s.replay(start)
	rewriteTail()
	return s
}

func (s *storage) replay(start walpb.Snapshot) {
	s.wal = must(wal.Open(nil, walFolder, start))
	_, hardState, entries, err := s.wal.ReadAll()
	if err == io.ErrUnexpectedEOF {
		check(s.wal.Close())
		if !wal.Repair(nil, walFolder) {
			log.Fatal("cannot repair the WAL")
		}
		s.wal = must(wal.Open(nil, walFolder, start))
		_, hardState, entries, err = s.wal.ReadAll()
	}
	check(err)
	// The WAL also returns a tail that was discarded at or below the index of the snapshot.
	if len(entries) > 0 && entries[0].Term < start.Term {
		entries = nil
	}
	check(s.SetHardState(hardState))
	check(s.Append(entries))
}

func recordOf(snapshot raftpb.Snapshot) walpb.Snapshot {
	return walpb.Snapshot{Index: snapshot.Metadata.Index, Term: snapshot.Metadata.Term}
}

func (s *storage) bootstrap(voters []uint64, data []byte) {
	members := raftpb.ConfState{Voters: voters}
	metadata := raftpb.SnapshotMetadata{Index: 1, Term: 1, ConfState: members}
	s.install(raftpb.Snapshot{Data: data, Metadata: metadata}, raftpb.HardState{Term: 1})
}

func (s *storage) saveSnapshot(snapshot raftpb.Snapshot) {
	check(s.snapshots.SaveSnap(snapshot))
	check(s.wal.SaveSnapshot(recordOf(snapshot)))
}

// install replaces the log. A restart uses the snapshot only if the commit index has reached it,
// so that index must be durable before any later entry.
func (s *storage) install(snapshot raftpb.Snapshot, hardState raftpb.HardState) {
	s.saveSnapshot(snapshot)
	hardState.Commit = snapshot.Metadata.Index
	check(s.wal.Save(hardState, nil))
	check(s.wal.Sync())
	check(s.ApplySnapshot(snapshot))
	check(s.SetHardState(hardState))
	s.purge(snapshot.Metadata.Index)
}

// purge removes old segments that the snapshot at this index has made unnecessary.
func (s *storage) purge(index uint64) {
	check(s.wal.ReleaseLockTo(index))
	for paths := walFiles("*.wal"); len(paths) > segmentsMin; paths = paths[1:] {
		file, err := fileutil.TryLockFile(paths[0], os.O_WRONLY, 0)
		if err == fileutil.ErrLocked {
			return
		}
		check(err)
		check(os.Remove(paths[0]))
		check(file.Close())
	}
}
