# frozen_string_literal: true

require 'devise/orm/active_record'
Devise.stretches = 1

class User < ActiveRecord::Base
  devise :database_authenticatable, :recoverable, :registerable, :rememberable
end

class Admin < ActiveRecord::Base
  devise :database_authenticatable, :timeoutable
end

class Clerk < ActiveRecord::Base
  has_secure_password
end

class ApplicationController < ActionController::Base; end

class PagesController < ApplicationController
  include Devise::Controllers::Rememberable
  protect_from_forgery with: :null_session

  rescue_from(Holdfast::Logins::ServerError) { render json: [current_user&.id], status: :service_unavailable }

  def show = render(json: [current_user&.id, current_admin&.id, session[:clerk_id]])
  def plain = head(:ok)
  def devices = render(json: holdfast_logins(params[:scope]).devices.map(&:id))
  def reset = reset_session
  def employee = session.update('employee_id' => 1, "state.#{SecureRandom.hex}" => 1)
  def forget = session.delete(params.fetch(:key, :clerk_id))

  def remember_first
    remember_me(User.first)
    sign_in(User.first)
  end

  def again
    user = current_user
    Holdfast::Logins.end_all_devices(user)
    sign_out(:user)
    sign_in(user)
  end

  def token
    holdfast_logins(:user).mark_as_machine if params[:machine]
    sign_in(User.first)
    holdfast_logins(:user).end_device("d#{'0' * 31}")
  end

  def end_device = holdfast_logins(:user).end_device(params[:id])

  def clerk
    session[:clerk_id] = params.fetch(:id, 1).to_i
    holdfast_logins(:clerk).start(authenticated: !params[:unproven])
  end

  def become
    request.env['omniauth.auth'] = {} if params[:omniauth]
    session[params[:owner]] = 1 if params[:owner]
    user = User.find(params.fetch(:id, 1))
    current_user.destroy! if params[:guest] == 'before'
    guest = current_user
    Thread.new { Holdfast::Logins.end_all_devices(1, scope: params[:late].to_sym) }.join if params[:late]
    Holdfast::Logins.end_all_devices(guest) if params[:merge] || params[:end_all]
    sign_in(params.fetch(:scope, :user).to_sym, user)
    holdfast_logins(:user).start(authenticated: true) if params[:merge]
    remember_me(user) if params[:remember]
    guest.destroy! if params[:guest] == 'after'
  end

  def others
    Holdfast::Logins.end_all_devices(Admin.first) if holdfast_logins(:user).devices && params[:late]
    holdfast_logins(:user).confirm if params[:confirm]
    holdfast_logins(:user).end_other_devices
  end

  # Somebody else first ends the user's logins in one scope.
  def end_late
    logins = holdfast_logins(:user).tap(&:confirm).tap(&:devices)
    scope = Holdfast::Logins.settings.scope(params[:scope].to_sym)
    scope.records.end_all(scope.id_of(current_user), 'application')
    params[:id] ? logins.end_device(params[:id]) : logins.end_other_devices
  end

  def remember_only = remember_me(User.first)
  def admins_only = authenticate_admin!
  def way_back = render(json: session.keys.grep(/owner/))
  def support = User.first.update!(password: 'another')

  def readings
    tests = %i[key? has_key? include?].map { |name| session.public_send(name, :clerk_id) }
    render json: [session[:clerk_id], session.fetch(:clerk_id, nil), session.dig(*%i[clerk_id]), *tests]
  end

  def leave
    sign_out(params[:scope].to_sym)
    flash[:notice] = params[:notice] if params[:notice]
  end

  # Replies what the application itself has in the session.
  def contents
    write(:write)
    own = session.to_hash.reject { |key, _| key.match?(/\A(holdfast|session_id|flash|warden.user.(admin|user.key))/) }
    render json: own
  end

  def replace
    reset_session if current_user && params[:reset]
    write(:before)
    sign_in(User.first.tap { |user| user.valid_password?('secret') }, force: true)
    write(:after)
  end

  private

  def write(name) = session.update(params.to_unsafe_h.fetch(name, {}).to_hash)
end
