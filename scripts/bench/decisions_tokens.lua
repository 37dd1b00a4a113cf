-- Decides about access tokens, and counts the decisions. decisions_tokens.py sets the environment:
--   LINES                  for each question, separated by tabs: the token's `sub`, the first request's body, and a check by `sub`
--   TARGET, TYPE, CALLER   the path, content type and authorization of the first request
--   CHECKER                the authorization of the checks
-- If the first request is an introspection, its response releases a check about its `sub`. Otherwise it is the decision.
local get = os.getenv
local firsts, checks_of, released = {}, {}, {}
local sent = 0
decided, wrong = 0, 0

local function post(path, content_type, authorization, body)
  return wrk.format("POST", path, { ["Content-Type"] = content_type, Authorization = authorization }, body)
end

function init()
  for line in io.lines(get("LINES")) do
    local sub, first, check = line:match("(.-)\t(.-)\t(.*)")
    table.insert(firsts, post(get("TARGET"), get("TYPE"), get("CALLER"), first))
    checks_of[sub] = checks_of[sub] or { sent = 0 }
    table.insert(checks_of[sub], post("/access/v1/evaluation", "application/json", get("CHECKER"), check))
  end
end

function request()
  if #released > 0 then return table.remove(released, 1) end
  sent = sent + 1
  return firsts[sent % #firsts + 1]
end

function response(status, _, body)
  local checks = body:find('"active":true', 1, true) and checks_of[body:match('"sub":"([^"]+)"')]
  if checks then
    checks.sent = checks.sent + 1
    table.insert(released, checks[checks.sent % #checks + 1])
  elseif status == 200 and body:find('"decision":', 1, true) and not body:find("invalid_token", 1, true) then
    decided = decided + 1
  else
    wrong = wrong + 1
  end
end

local thread
function setup(only) thread = only end

function done(summary)
  local errors = summary.errors
  io.write(string.format('\nSAW {"decided":%d,"seconds":%.6f,"failed":%d}\n', thread:get("decided"), summary.duration / 1e6,
    thread:get("wrong") + errors.connect + errors.read + errors.write + errors.timeout))
end
