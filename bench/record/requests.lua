-- The requests of a shop's visitors, as a script of wrk. The argument is a seed.
local systems = {"Windows NT 10.0; Win64; x64", "Macintosh; Intel Mac OS X 10_15_7", "Linux; Android 14; K", "X11; Linux x86_64"}
local terms = {"shoes", "jacket", "lamp", "kettle", "monitor", "backpack", "blanket", "charger", "bicycle", "umbrella"}
local visitors = {}
local left = 8000 -- wrk runs for whole seconds, which is too coarse for a fast machine.

local function pick(list) return list[math.random(#list)] end
local function skewed(n) return math.floor(n ^ math.random()) end
local function hex(digits) return string.format("%0" .. digits .. "x", math.random(0, 16 ^ digits - 1)) end
local function uuid() return table.concat({hex(4) .. hex(4), hex(4), "4" .. hex(3), "a" .. hex(3), hex(6) .. hex(6)}, "-") end

local function new_visitor()
  return {
    address = string.format("10.%d.%d.%d", skewed(255), math.random(0, 255), math.random(254)),
    agent = string.format("Mozilla/5.0 (%s) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/%d.0.0.0 Safari/537.36",
      pick(systems), 141 - skewed(30)),
    cart = uuid(),
    page = "/",
  }
end

local function next_request(visitor)
  local r = math.random()
  if r < 0.30 then return "GET", "/api/products/" .. skewed(200000) end
  if r < 0.55 then return "GET", string.format("/static/img/%d/thumb-%d.gif", skewed(200000), pick({64, 128, 512})) end
  if r < 0.70 then return "GET", string.format("/api/search?q=%s&page=%d", pick(terms), skewed(20)) end
  if r < 0.88 then return pick({"GET", "GET", "PUT"}), "/api/carts/" .. visitor.cart end
  if r < 0.94 then return "POST", string.format("/api/orders/%d%07d", math.random(100000, 999999), math.random(9999999)) end
  if r < 0.98 then return "POST", "/api/login" end
  if r < 0.99 then return "GET", "/api/recommendations?product=" .. skewed(200000) end
  return "GET", pick({"/favicon.ico", "/robots.txt", "/admin", "/sitemap.xml", "/campaigns/" .. pick(terms)})
end

function init(args)
  math.randomseed(tonumber(args[1]))
  for i = 1, 200 do visitors[i] = new_visitor() end
end

function request()
  left = left - 1
  if left == 0 then wrk.thread:stop() end
  local i = math.random(#visitors)
  if math.random() < 0.05 then visitors[i] = new_visitor() end
  local visitor = visitors[i]
  local method, path = next_request(visitor)
  local headers = {["X-Forwarded-For"] = visitor.address, ["User-Agent"] = visitor.agent, Referer = visitor.page}
  if path:find("^/api/products") then visitor.page = path:sub(5) end
  return wrk.format(method, path, headers)
end
