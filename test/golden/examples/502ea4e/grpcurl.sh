call() { grpcurl -plaintext -d "$2" "$DAEMON" "commitbridge.v1.$1"; }
job='{"tokens": ["hello-'$RANDOM$RANDOM'"], "destination": "'$TABLE'"}'
attempt='{"task": "m-000000", "attempt_number": 0, "attempt_id": "first"}'
task='"job": '$job', "attempt": '$attempt

call JobService/SetupJob '{"job": '"$job"', "setup_id": "'$RANDOM$RANDOM'"}'
call JobService/SetupTask "{$task}"
opened=$(call UploadService/OpenFile '{'"$task"', "uri": "'$TABLE'/hello.txt", "parts_to_sign": 1}')
file=$(echo $opened | sed 's/.*"file": \({[^}]*}\).*/\1/')
url=$(echo $opened | sed 's/.*"url": "\([^"]*\)".*/\1/; s/\\u0026/\&/g')
etag=$(curl -fsS -X PUT -H 'Content-Type:' --data-binary hello -w '%header{etag}' "$url")
call JobService/CommitTask '{"header": {'"$task"', "file_count": 1}}
  {"files": {"files": [{"pending": '"$file"', "parts": [{"part_number": 1, "size_bytes": 5, "etag": '$etag'}]}]}}'
call JobService/CommitJob '{"job": '"$job"', "exact_winners": {"attempts": ['"$attempt"']}}'
